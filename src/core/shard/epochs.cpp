// Accounts between epochs: rules E3 to E6, E12, H10, H11, P6 and P7 (docs/reference/epoch-rules.md). E7 is in
// proofs.cpp.
#include <algorithm>

#include "base/mutant.h"
#include "protocol/group.h"
#include "protocol/votes.h"
#include "shard/state.h"

namespace zef::shard {

RuleResult<> Shard::State::check_epoch(const AccountRecord& account, const Request& request, bool is_certified) const {
  const Epoch here(account.epoch);
  if (here < learned && has_left(account) && !mutant("leaving_binds_not")) return refuse(WrongEpoch{learned});
  const bool in_window = account.epoch_entry && request.sequence_number.value() <= account.epoch_entry->at.value() + 1;
  const bool is_late = request.epoch < here && (in_window || is_certified);
  if ((account.left && !mutant("leaving_binds_not")) ||
      (request.epoch != here && (!is_late || mutant("old_requests_refused"))))
    return refuse(WrongEpoch{Epoch(account.epoch + (account.left ? 1U : 0U))});
  return {};
}

namespace {

// E9: an account that is locked in its epoch stays there until it is certain what becomes of the lock.
bool is_held(const Request& voted, const AccountRecord& account, const Commit* aborted) {
  const auto* lock = std::get_if<LockInto>(&voted.operation);
  if (lock == nullptr || account.left || voted.epoch.value() != account.epoch || mutant("locked_leaves")) return false;
  return aborted == nullptr || aborted->epoch != voted.epoch || aborted->proposal.instance != lock->instance ||
         !std::holds_alternative<Aborted>(aborted->proposal.decision);
}

// E9: whether only an abort lets the account leave.
bool is_locked(const AccountRecord& account) {
  const Release* lock = account.highest_lock();
  return (account.pending && is_held(account.pending->request, account, nullptr)) ||
         (lock != nullptr && is_held(lock->request(), account, nullptr));
}

// E9: with the proof of the instance's start, if that was kept.
RequestOrder with_kept_start(RequestOrder order, const Pending& pending) {
  if (pending.start) order.proof = Proof{request_in(pending.start->value)->account, {}, *pending.start, std::nullopt};
  return order;
}

// E3: the standing that a member gave for the epoch before the account's, until that sequence number is executed.
const std::vector<RequestOrder>* kept_standing(const AccountRecord& account) {
  const EpochEntry* epoch_entry = account.epoch_entry.get();
  return epoch_entry != nullptr && epoch_entry->named && epoch_entry->at == account.next ? &*epoch_entry->named
                                                                                         : nullptr;
}

// E3. Any client may ask for a standing, so a past one never discloses the vote of a later epoch.
std::optional<std::vector<RequestOrder>> named_for(const AccountRecord& account, Epoch epoch) {
  if (account.epoch == epoch.value()) return account.named();
  if (mutant("past_standing_empty")) return std::vector<RequestOrder>();
  if (const auto* kept = kept_standing(account); kept != nullptr && account.epoch == epoch.value() + 1) return *kept;
  if (mutant("past_standing_names_vote")) return account.named();
  return std::vector(account.bound().begin(), account.bound().end());
}

// P6: the highest lock, in the form in which the next epoch inherits it. A late LockInto needs no start.
Rounds::Lock lock_to_pass_on(const AccountRecord& account) {
  if (!account.rounds) return std::nullopt;
  const Rounds::Lock& lock = account.rounds->lock ? account.rounds->lock : account.rounds->inherited;
  if (!lock || !(*lock)->order.order.proof) return lock;
  Release without_start = **lock;
  without_start.order.order.proof.reset();
  return without_start;
}

// P7: a past standing names the inherited lock, which ranks at least as high as the one that this member had then. If
// that lock is of a later epoch, a quorum has left the epoch that the standing could bind.
Rounds::Lock lock_named_for(const AccountRecord& account, Epoch epoch) {
  if (account.epoch == epoch.value()) return lock_to_pass_on(account);
  const Release* inherited = account.inherited_lock();
  if (inherited == nullptr || inherited->rank().epoch > epoch || mutant("past_standing_without_lock"))
    return std::nullopt;
  return account.rounds->inherited;
}

// The first open accounts after that one which are wanted, ascending.
template <class Wanted>
std::vector<Uid> page_of(const AccountTable& accounts, const std::optional<Uid>& after, std::size_t limit,
                         Wanted wanted) {
  std::vector<Uid> found;
  for (const AccountRecord& account : accounts)
    if (account.owner && wanted(account) && (!after || *after < account.uid)) found.push_back(account.uid);
  const std::size_t count = std::min(limit, found.size());
  std::ranges::partial_sort(found, found.begin() + static_cast<std::ptrdiff_t>(count));
  found.resize(count);
  return found;
}

}  // namespace

std::optional<std::vector<RequestOrder>> AccountRecord::named() const {
  if (!pending || mutant("pending_unsaid")) return std::vector(bound_in_force().begin(), bound_in_force().end());
  if (!pending->by_owner) return std::nullopt;
  return std::vector{RequestOrder{.request = pending->request,
                                  .owner = *owner,
                                  .signature = *pending->by_owner,
                                  .proof = {},
                                  .approved = pending->approved}};
}

bool AccountRecord::is_bound_in(Epoch asked) const {
  return epoch == asked.value() && (!bound().empty() || inherited_lock() != nullptr);
}

// S4: only the owner or a member may see the order. For a pair, returns the first order, whose hash AccountState shows.
Answer Shard::pending_order(const AskPending& query, crypto::RootCache& cache) const {
  const AccountRecord* account = state_->find(query.asking.account);
  if (account == nullptr || account->next != query.asking.sequence_number) return Refused{NotFound{}};
  const auto is_authorised = [&](const RequestOrder& order) {
    const NetworkId& network = state_->network->id;
    return (order.approved ? is_from_member(network, cache, order.approved->group, query)
                           : is_from_owner(network, cache, order.owner, query)) ||
           mutant("pending_to_strangers");
  };
  if (const Release* lock = account->highest_lock())
    return is_authorised(lock->order.order) ? Answer(PendingLock{*lock}) : Refused{NotFound{}};
  auto named = account->named();
  if (!named || named->empty() || !is_authorised(named->front())) return Refused{NotFound{}};
  RequestOrder& order = named->front();
  return PendingOrder{account->pending ? with_kept_start(std::move(order), *account->pending) : std::move(order)};
}

ShardOutput Shard::learn(Epoch epoch) {
  if (epoch <= state_->learned) return {};
  state_->apply_learning(epoch);
  return {.answer = {}, .records = {EpochLearned{epoch}}};
}

// A locked account has given no standing. Its owner may still need votes for the Lock certificate, to decide the instance.
bool Shard::State::has_left(const AccountRecord& account) const {
  return account.left ||
         (account.epoch < learned.value() && (!is_locked(account) || mutant("locked_account_has_left")));
}

Epoch Shard::learned() const { return state_->learned; }

// The honest voters of a certificate keep their seats, and each holds its request as a vote, a lock or a bound. None of
// them skips, so every quorum of standings passes the request on as if no epoch lay in between.
bool Shard::State::skips(const AccountRecord& account, Epoch later) const {
  return later < learned && (account.is_idle() || mutant("skips_with_open_vote")) &&
         same_seats_since(*network, later).value() <= account.epoch;
}

ShardOutput Shard::leave(const Uid& uid, Epoch epoch, const Commit* aborted) {
  AccountRecord* account = state_->find(uid);
  if (state_->network->newest().epoch <= epoch) return {.answer = Refusal(WrongEpoch{state_->network->newest().epoch})};
  if (account != nullptr && account->closed) return {.answer = Refusal(AccountClosed{account->next, account->head})};
  if (account == nullptr || !account->owner) return {.answer = Refusal(InactiveAccount{uid})};
  Standing standing{.account = uid, .epoch = epoch, .next = account->next, .head = account->head, .pending = {}};
  if (account->epoch < epoch.value()) {
    if (state_->skips(*account, epoch)) return {.answer = std::move(standing)};
    return {.answer = Refusal(WrongEpoch{Epoch(account->epoch)})};
  }

  auto named = named_for(*account, epoch);
  // Without the signature the next committee would have to believe this validator.
  if (!named) return {.answer = Refusal(PreviousRequestPending{account->pending->request})};
  if (const Pending* pending = account->pending.get(); pending != nullptr && !named->empty() &&
                                                       account->epoch == epoch.value() &&
                                                       is_held(pending->request, *account, aborted))
    return {.answer = Refusal(AccountLocked{with_kept_start(std::move(named->front()), *pending)})};
  if (const Release* lock = account->highest_lock(); lock != nullptr && account->epoch == epoch.value() &&
                                                     is_held(lock->request(), *account, aborted) &&
                                                     !mutant("contended_lock_leaves"))
    return {.answer = Refusal(contention_at(*account))};

  ShardOutput outcome;
  ZEF_CHECK(named->size() <= EpochEntry::orders_max);  // no client could decode a longer standing
  standing.pending.assign(named->begin(), named->end());
  if (mutant("approvals_not_kept") && has_approvals(standing)) standing.pending.clear();
  if (account->epoch == epoch.value() && !state_->has_left(*account)) {
    state_->apply_leaving(*account);
    outcome.records.emplace_back(Left{uid});
  }
  if (auto lock = lock_named_for(*account, epoch); lock && !mutant("standing_without_lock"))
    outcome.answer = StandingToSign{std::move(standing), std::move(*lock)};
  else
    outcome.answer = std::move(standing);
  return outcome;
}

ShardOutput Shard::enter(const VerifiedStandings& standings) {
  const Uid& uid = standings.account();
  const Epoch next(standings.left().value() + 1);
  AccountRecord* account = state_->find(uid);
  if (account != nullptr && account->closed) return {.answer = state_->account_state(*account)};
  if (account == nullptr || !account->owner) return {.answer = Refusal(InactiveAccount{uid})};
  if (account->epoch >= next.value()) return state_->narrow(*account, standings);
  if (standings.highest() > account->next && !mutant("behind"))
    return {.answer = Refusal(MissingOperations{account->next})};
  if (account->epoch < same_seats_since(*state_->network, standings.left()).value() &&
      !standings.vouch_for(*state_->network, account->next, account->head))
    return {.answer =
                Refusal(Unavailable{"the members of the previous epoch do not yet agree on this account's history"})};

  const auto lock = standings.lock(account->next, account->head, *account->owner);
  if (!lock) return {.answer = lock.error()};
  std::vector<RequestOrder> bound = standings.bound(*state_->network, account->next, account->head, *account->owner);
  // E5: E7 executes a bound request without comparing its `previous` again.
  for (const RequestOrder& order : bound) ZEF_CHECK(order.request.previous == account->head);
  if (mutant("bound_ignored")) bound.clear();
  ShardOutput outcome;
  state_->revise_rules(outcome);
  Entered record{.account = uid, .epoch = next, .bound = {}};
  record.bound.assign(bound.begin(), bound.end());
  if (*lock != nullptr) {
    LockInherited inheritance{std::move(record), **lock};
    state_->apply_inheritance(*account, inheritance);
    outcome.records.emplace_back(std::move(inheritance));
  } else {
    state_->apply_epoch_entry(*account, next, std::move(bound));
    outcome.records.emplace_back(std::move(record));
  }
  outcome.answer = state_->account_state(*account);
  return outcome;
}

// E12: every valid bound contains the request that was certified, if any was, and so does their intersection.
// Standings omit the fast votes that a lock voids, so their lock is inherited too (P7).
ShardOutput Shard::State::narrow(AccountRecord& account, const VerifiedStandings& standings) {
  const Uid& uid = standings.account();
  ShardOutput outcome;
  if (!account.bound().empty() && account.epoch == standings.left().value() + 1 && !is_over(standings.left()) &&
      !mutant("bound_never_narrows")) {
    if (standings.highest() > account.next) return {.answer = Refusal(MissingOperations{account.next})};
    const auto narrower =
        intersect_bounds(account.bound(), standings.bound(*network, account.next, account.head, *account.owner));
    const auto lock = standings.lock(account.next, account.head, *account.owner);
    if (!lock) return {.answer = lock.error()};
    const Release* inherited = account.inherited_lock();
    if (*lock != nullptr && (inherited == nullptr || (*lock)->rank() > inherited->rank()) &&
        !mutant("narrowing_drops_lock")) {
      LockInherited record{{.account = uid, .epoch = Epoch(account.epoch), .bound = {}}, **lock};
      record.entry.bound.assign(narrower.begin(), narrower.end());
      apply_inheritance(account, record);
      outcome.records.emplace_back(std::move(record));
    } else if (narrower.size() < account.bound().size()) {
      revise_rules(outcome);
      Narrowed record{.account = uid, .bound = {}};
      record.bound.assign(narrower.begin(), narrower.end());
      apply_narrowing(record, account);
      outcome.records.emplace_back(std::move(record));
    }
  }
  outcome.answer = account_state(account);
  return outcome;
}

void Shard::State::apply_narrowing(const Narrowed& record, AccountRecord& account) {
  ZEF_CHECK(record.bound.size() < account.bound().size());  // E12: a bound only shrinks
  touch(account);
  accounts.change_orders(account, [&] { account.epoch_entry->bound.assign(record.bound.begin(), record.bound.end()); });
}

void Shard::State::apply_learning(Epoch epoch) {
  ZEF_CHECK(epoch > learned && network->find(epoch) != nullptr);
  learned = epoch;
  uses_tables = true;
  mark_changed();
}

void Shard::State::apply_leaving(AccountRecord& account) {
  ZEF_CHECK(!account.left);  // E3: replay refuses a second Left in one epoch
  touch(account);
  account.left = true;
}

// The vote of the old epoch is no longer pending; the standing that names it is kept (E3). The rounds restart, and
// the lock is inherited (P2).
void Shard::State::apply_epoch_entry(AccountRecord& account, Epoch epoch, std::vector<RequestOrder> bound) {
  ZEF_CHECK(account.owner.has_value());               // a tombstone must never get a bound
  ZEF_CHECK(epoch.value() > account.epoch);           // E4: entering clears the vote, so no epoch may be entered twice
  ZEF_CHECK(bound.size() <= EpochEntry::orders_max);  // E5: Entered cannot hold more
  touch(account);
  // H11: an account that skips keeps its empty standing too, or no standing could ever narrow its new bound (E12).
  const bool has_standing = account.epoch + 1 == epoch.value() ||
                            (skips(account, Epoch(epoch.value() - 1)) && !mutant("skipped_standing_not_kept"));
  auto named = revised && has_standing ? account.named() : std::nullopt;
  Rounds::Lock lock = lock_to_pass_on(account);
  account.epoch = static_cast<std::uint32_t>(epoch.value());
  account.left = false;
  accounts.change_orders(account, [&] {
    account.pending.reset();
    account.rounds = lock ? std::make_unique<Rounds>(Rounds{.inherited = std::move(lock)}) : nullptr;
    account.epoch_entry = std::make_unique<EpochEntry>(EpochEntry{account.next, std::move(bound), std::move(named)});
  });
}

Epoch Shard::votes_in(const Uid& uid) const {
  const AccountRecord* account = state_->find(uid);
  return account == nullptr ? first_epoch : Epoch(account->epoch + (account->left ? 1U : 0U));
}

bool Shard::has_left(const Uid& uid) const {
  const AccountRecord* account = state_->find(uid);
  return account != nullptr && state_->has_left(*account);
}

std::vector<Uid> Shard::behind(Epoch epoch, const std::optional<Uid>& after, std::size_t limit) const {
  return page_of(state_->accounts, after, limit,
                 [&](const AccountRecord& account) { return account.epoch < epoch.value(); });
}

Epoch Shard::idle_from(Epoch epoch) const {
  const bool has_ended_earlier = state_->learned >= epoch || mutant("listing_before_epoch_logged");
  return has_ended_earlier ? same_seats_since(*state_->network, epoch) : epoch;
}

std::vector<Uid> Shard::unswept(Epoch epoch, const std::optional<Uid>& after, std::size_t limit) const {
  const Epoch idle = idle_from(epoch);
  return page_of(state_->accounts, after, limit, [&](const AccountRecord& account) {
    return account.epoch < (account.is_idle() ? idle : epoch).value();
  });
}

std::vector<Uid> Shard::bound_in(Epoch epoch, const std::optional<Uid>& after, std::size_t limit) const {
  return page_of(state_->accounts, after, limit,
                 [&](const AccountRecord& account) { return account.is_bound_in(epoch); });
}

void Shard::State::revise_rules(ShardOutput& outcome) {
  if (revised) return;
  apply_revision();
  outcome.records.emplace_back(RulesRevised{});
}

void Shard::State::apply_revision() {
  revised = true;
  mark_changed();
}

}  // namespace zef::shard
