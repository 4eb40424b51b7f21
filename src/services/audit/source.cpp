#include "audit/source.h"

#include <fmt/format.h>

#include <algorithm>

#include "audit/legacy_state.h"

namespace zef::audit {

using namespace protocol;

namespace {

// An earlier release did not save the key; it is certain only while the seat has had no other.
bool has_same_key(const Network& network, const HeadChainState& own, const HeadChainState& other) {
  if (other.key || other.validator != own.validator) return other.key == own.key;
  for (std::uint64_t epoch = 0; epoch <= network.newest().epoch.value(); ++epoch)
    if (const ValidatorInfo* holder = network.in(Epoch(epoch)).committee.find(own.validator);
        holder != nullptr && holder->public_key != own.key)
      return false;
  return true;
}

}  // namespace

const Network& last_epoch_of(const Network& network, ValidatorIndex seat, const PublicKey& key) {
  std::uint64_t epoch = network.newest().epoch.value();
  while (epoch > 0 && network.in(Epoch(epoch)).committee.index_of(key) != seat) --epoch;
  return network.in(Epoch(epoch));
}

Source::Source(Workspace& work, Location location) : work_(work), location_(std::move(location)) {
  for (SourceState& saved : work.sources)
    if (saved.url == without_final_slashes(url())) state_ = &saved;
  if (state_ != nullptr) state_->is_named = true;
}

void Source::note(const Result<void>& outcome) {
  if (outcome) return;
  if (is_damage(outcome.error()))
    damage_.add(fault_of(outcome.error()));
  else
    error_ = outcome.error();
}

AuditFault Source::head_fault(std::string rule, std::string what, bool is_signed) const {
  return {certified_->path_of(books::head_key(newest_.head->id.number)), "", std::move(rule), std::move(what),
          is_signed};
}

void Source::blame_fork(const HeadId& other) {
  state_->faults.add(head_fault(
      "fork",
      fmt::format("the validator signed two histories: this source's public heads contradict head {} with SHA-256 {}",
                  other.number, other.hash.hex()),
      true));
}

void Source::clear_caches() {
  if (!certified_) return;
  certified_->clear_cache();
  states_->clear_cache();
}

// ---- heads

// The newest record of this key that no source holds. A copy that lags behind a record never served its heads, so it
// must not continue that record.
SourceState* Source::find_moved_state() const {
  const HeadChainState own{.validator = newest_.head->head.validator, .key = newest_.key, .newest = newest_.head->id};
  SourceState* found = nullptr;
  for (SourceState& saved : work_.sources) {
    const std::uint64_t head = saved.chain.newest.number;
    if (saved.is_named || head > own.newest.number || !has_same_key(work_.network, own, saved.chain)) continue;
    if (found == nullptr || head > found->chain.newest.number) found = &saved;
  }
  return found;
}

// A successor may take over its predecessor's URL, with a history of its own. So may another validator, unless the URL has
// proven a head: until then, a misplaced file may have named the seat.
Result<void> Source::identify() {
  const ValidatorIndex seat = newest_.head->head.validator;
  if (state_ == nullptr) {
    state_ = find_moved_state();
    has_news_ |= state_ != nullptr;  // the record's claims need a review, even without a new head
  }
  const bool is_other_seat = state_ != nullptr && state_->chain.validator != seat;
  // An earlier release saved neither the key nor the proven head.
  if (is_other_seat && (state_->replay.proven > 0 || !state_->chain.key))
    return fail(ErrorKind::refused,
                fmt::format("this URL serves validator {}, but the saved audit is for validator {}: start a new audit",
                            seat.value(), state_->chain.validator.value()));
  if (const auto saved = state_ != nullptr ? state_->chain.key : std::nullopt;
      is_other_seat || (saved && saved != newest_.key)) {
    if (!is_other_seat &&
        last_epoch_of(work_.network, seat, *newest_.key).epoch < last_epoch_of(work_.network, seat, *saved).epoch)
      return fail(
          ErrorKind::refused,
          "a retired key has signed the newest public head, but this URL served its successor before: check the URL");
    state_->is_named = false;
    state_ = nullptr;
    proven_.reset();
  }
  if (state_ == nullptr) state_ = &work_.add_source(url());
  state_->url = without_final_slashes(url());
  state_->is_named = true;
  state_->chain.validator = seat;
  state_->chain.key = newest_.key;
  return {};
}

Task<Result<NewestHead>> Source::find_newest(const Network& network) {
  if (!certified_) {
    ZEF_CO_TRY_SET(stores_[0], location_.open("certified"));
    ZEF_CO_TRY_SET(stores_[1], location_.open("states"));
    certified_.emplace(work_.executor, *stores_[0], "certified").take_turns(work_.may_read);
    states_.emplace(work_.executor, *stores_[1], "states").take_turns(work_.may_read);
  }
  co_return co_await find_newest_head(*certified_, network, state_ != nullptr ? state_->chain.newest.number : 0);
}

// Each decision is valid after those before it, so one that the audit cannot learn contradicts another.
std::optional<Error> Source::share_epochs() {
  for (const Adoption& decision : epochs()) {
    if (work_.epochs_conflict || learn(work_.network, decision)) continue;
    const Epoch epoch = decision.what.next.number;
    work_.epochs_conflict = epoch > work_.confirmed_epoch;
    if (work_.epochs_conflict) break;
    own_network_ = without_epochs(work_.network);  // so that the next pass reads the file again
    return certified_->about(ledger::epoch_key(epoch), {ErrorKind::corrupt, "contradicts the validators' own epoch"})
        .error();
  }
  return std::nullopt;
}

// Until here a report describes the previous pass.
void Source::accept(Result<NewestHead> found) {
  damage_ = {};
  error_ = found ? std::nullopt : std::optional(found.error());
  newest_ = std::move(found).value_or(NewestHead());
  if (newest_.key && !work_.epochs_conflict) note(identify());
}

Task<> Source::locate() {
  has_shared_epochs_ |= has_signed_faults();
  if (has_signed_faults()) co_return;
  auto found = co_await find_newest(own_network_);
  // locate_with_all_epochs() then finds the heads without the forgery.
  if (const auto forged = share_epochs()) found = NewestHead{.stray = forged, .stray_epoch = forged};
  has_shared_epochs_ |= found.has_value();
  accept(std::move(found));
}

Task<> Source::locate_with_all_epochs() {
  const bool may_help =
      (has_unknown_key() || newest_.stray) && own_network_.newest().epoch < work_.network.newest().epoch;
  if (!may_help || has_signed_faults() || work_.epochs_conflict) co_return;
  auto found = co_await find_newest(work_.network);
  if (found && !found->stray) found->stray = newest_.stray_epoch;  // this search has skipped that file
  accept(std::move(found));
}

Task<Result<void>> Source::follow_chain() {
  const HeadId newest = newest_.head->id;
  const HeadChainState& known = state_->chain;
  HeadChain heads = chain();
  missing_link_.reset();
  if (newest.number < known.newest.number) {
    if (newest.number >= known.base && heads.at(newest.number) != newest)
      blame_fork(known.newest);
    else if (newest_.stray)  // it hides the later heads, and is reported
      newest_ = {.stray = std::move(newest_.stray)};
    else
      damage_.add(head_fault("back",
                             fmt::format("head {} was published earlier, but the newest head is now {}",
                                         known.newest.number, newest.number),
                             false));
    co_return Result<void>();
  }
  ZEF_CO_TRY_ASSIGN(const auto& fork, co_await heads.advance_to(newest));
  if (fork) {
    blame_fork(*fork);
    co_return Result<void>();
  }
  ZEF_CO_TRY_ASSIGN(const bool is_linked,
                    co_await heads.descend_to(newest.number - std::min(newest.number, links_required)));
  if (!is_linked) missing_link_ = fmt::format("head {}", known.base);
  if (!known.unlinked.empty())
    missing_link_ = fmt::format("head {}, which was audited earlier", known.unlinked.back().number);
  co_return Result<void>();
}

bool Source::may_link_with(const SourceState& other) const {
  return &other != state_ && other.chain.newest.number > 0 && has_same_key(work_.network, state_->chain, other.chain);
}

Task<> Source::seek_links() {
  for (std::size_t i = 0; i < work_.sources.size() && is_readable(); ++i) {  // others may be added meanwhile
    const SourceState& other = work_.sources[i];
    if (!may_link_with(other) || other.chain.newest.number > state_->chain.newest.number) continue;
    HeadChain heads = chain();
    const auto link = co_await heads.link_to(other.chain.newest);
    if (!link) note(std::unexpected(link.error()));
    if (link == Link::forked) work_.forks.insert(std::minmax(state_->chain.id, other.chain.id));
  }
}

// Reads nothing, and changes nothing that another source's check depends on.
Task<> Source::check_links() {
  unlinked_.reset();
  if (!is_readable()) co_return;
  for (SourceState& other : work_.sources) {
    if (!may_link_with(other)) continue;
    const bool is_ahead = state_->chain.newest.number >= other.chain.newest.number;
    HeadChain longer(work_.head_hashes, is_ahead ? state_->chain : other.chain, work_.network, nullptr);
    const auto link = co_await longer.link_to(is_ahead ? other.chain.newest : state_->chain.newest);
    if (link == Link::forked || work_.forks.contains(std::minmax(state_->chain.id, other.chain.id)))
      blame_fork(other.chain.newest);
    else if (link != Link::linked)
      unlinked_ = fmt::format("head {} at {}{}", other.chain.newest.number, other.url,
                              other.is_named ? "" : ", which was audited earlier");
  }
}

// ---- replays

Task<Result<std::uint64_t>> Source::start_within(std::uint64_t rounds) {
  ZEF_CO_TRY_ASSIGN(const std::uint64_t oldest,
                    co_await oldest_head_within(*certified_, work_.network, *newest_.head, rounds));
  HeadChain heads = chain();
  ZEF_CO_TRY(co_await heads.descend_to(oldest - 1));
  co_return std::max(oldest, state_->chain.base + 1);
}

Task<Result<void>> Source::replay_from(std::uint64_t head) {
  HeadChain heads = chain();
  Reading reading{work_, *state_, damage_, *certified_, *states_, newest_.unreadable_epoch};
  has_news_ = is_replaying_ = true;
  auto outcome = co_await replay_heads(reading, heads, std::min(head, state_->chain.newest.number));
  is_replaying_ = false;
  exceeds_share_ = reading.exceeds_share;
  co_return outcome;
}

Task<Result<void>> Source::replay_new() {
  const HeadRecord& last = state_->replay.last;
  std::uint64_t from = std::max(last.number + (last.whole ? 1 : 0), state_->chain.base + 1);
  if (last.number == 0) ZEF_CO_TRY_SET(from, co_await start_within(clean_age_max));
  ZEF_CO_TRY(co_await replay_from(from));
  if (!has_faults() && !exceeds_share_) compare_with_legacy_state(work_, *state_);
  co_return Result<void>();
}

Task<> Source::read() {
  if (is_readable()) note(co_await follow_chain());
  if (is_readable() && (state_->replay.last.number != state_->chain.newest.number || !state_->replay.last.whole))
    note(co_await replay_new());
  clear_caches();
}

Task<> Source::read_further_back() {
  if (!may_read_further_back()) co_return;
  const Result<std::uint64_t> start = co_await start_within(replay_age_max);
  if (!start) note(std::unexpected(start.error()));
  state_->fresh = !start;
  if (start && *start < state_->replay.first) {
    state_->replay = {.id = ++work_.header.last_id};
    note(co_await replay_from(*start));
  }
  clear_caches();
}

// ---- claims

Task<std::optional<Source::Sighting>> Source::find_request(RequestFinder& finder, Uid account, std::uint64_t number) {
  const auto in_last_proof = [&]() -> std::optional<Sighting> {
    if (!found_ || found_->proof().account != account) return std::nullopt;
    for (const auto& [request, hash] : found_->requests())
      if (request->sequence_number.value() == number)
        return Sighting{{.after = {.head = hash}, .epoch = request->epoch, .operation = request->operation},
                        signers_of(found_->proof().certificate)};
    return std::nullopt;
  };
  if (auto fact = in_last_proof(); fact || !is_readable()) co_return fact;
  const auto found = co_await finder.find(*certified_, newest_.head->head, account, number);
  if (!found) note(std::unexpected(found.error()));
  if (!found || !*found) co_return std::nullopt;
  VerificationBatch batch(work_.network, work_.verifier.caches());
  const std::size_t index = batch.add(books::proof_of(work_.network.id, account, (*found)->certified));
  batch.run();
  if (auto verified = take_proof_of(account, batch, index))
    found_ = std::move(*verified);
  else if (newest_.unreadable_epoch && std::holds_alternative<WrongEpoch>(verified.error()))
    error_ = newest_.unreadable_epoch;
  else if (std::holds_alternative<WrongEpoch>(verified.error()))
    damage_.add({(*found)->file, account.text(), "certificate", why_invalid(verified.error()), false});
  else
    state_->faults.add({(*found)->file, account.text(), "certificate", why_invalid(verified.error())});
  co_return in_last_proof();
}

void Source::begin_review() {
  waiting_ = {};
  corroborated_ = true;
  unproven_ = UINT64_MAX;
}

bool Source::judge(const AccountClaim& claim, Knowledge known) {
  const ReplayState& replay = state_->replay;
  const auto group_of = [&](ShardId shard) -> const auto& { return replay.outline.groups[ledger::group_of(shard)]; };
  // A missing answer proves something only if everything was read.
  if (!known.published && replay.last.whole && (!work_.only || (is_readable() && !is_futile(claim)))) {
    const ShardId answering = shard_of(claim.kind == AccountClaim::Kind::sent ? claim.account : claim.sender);
    std::uint64_t seen = group_of(answering).seen[slot_of(answering)];
    if (claim.kind == AccountClaim::Kind::fees)
      for (const Outline::Group& group : replay.outline.groups) seen = std::min(seen, std::ranges::min(group.seen));
    known.seen = seen >= claim.since;
  }
  auto [waits, fault] = rule_on(claim, known);
  if (fault) {
    const std::optional<Hash>& catalog = group_of(shard_of(claim.account)).catalog;
    state_->faults.add({"certified/" + (catalog ? books::catalog_key(*catalog) : books::head_key(claim.since)),
                        claim.account.text(), std::string(fault->rule), std::move(fault->what)});
  }
  if (!waits) return false;
  corroborated_ &= is_corroborated(claim, known);
  unproven_ = std::min(unproven_, claim.since);
  ++(claim.kind == AccountClaim::Kind::sent   ? waiting_.under_way
     : claim.kind == AccountClaim::Kind::fees ? waiting_.unproven_fees
                                              : waiting_.open);
  if (claim.kind == AccountClaim::Kind::sent && known.seen) ++waiting_.late;
  return true;
}

void Source::end_review(const WaitingRequests& waiting) {
  waiting_.unconfirmed = waiting.unconfirmed;
  waiting_.overdrawn = waiting.overdrawn;
  withdrawn_ = waiting.requests;
  proven_ = find_proven_head(work_, state_->replay, std::min(unproven_, waiting.since));
  if (proven_ && is_readable() && !is_replaying_) state_->fresh = false;
}

}  // namespace zef::audit
