#include "migration/scope_sweep.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "base/mutant.h"
#include "base/parallel.h"
#include "protocol/instance_rules.h"

namespace zef::migration {
namespace {

constexpr int checks_max = 6;
constexpr int finish_attempts_max = 3;
constexpr int insists_from = 2;  // so that one careless owner cannot keep the previous committee running
// In all scopes together. Small pages wait for round trips rather than for CPU time, so more of them may overlap.
constexpr std::size_t accounts_in_flight = 8192;
constexpr std::size_t pages_in_flight = 96;
constexpr std::size_t listings_in_flight = 64;

// Calls `visit(account, weight)` in ascending order, with the weight of the validators that list the account.
template <class Visit>
void for_each_listed(QuorumDriver& quorum, const Census& census, Visit visit) {
  struct Cursor {
    std::set<Uid>::const_iterator at, end;
    Weight weight = 0;
  };
  std::vector<Cursor> cursors;
  for (std::size_t i = 0; i < census.size(); ++i)
    if (census[i]) cursors.push_back({census[i]->begin(), census[i]->end(), quorum.validator(i).weight()});
  for (;;) {
    std::erase_if(cursors, [](const Cursor& it) { return it.at == it.end; });
    if (cursors.empty()) return;
    const Uid& first = *std::ranges::min(cursors, {}, [](const Cursor& it) -> const Uid& { return *it.at; }).at;
    Weight weight = 0;
    for (Cursor& cursor : cursors) {
      if (*cursor.at != first) continue;
      weight += cursor.weight;
      ++cursor.at;
    }
    visit(first, weight);
  }
}

}  // namespace

Task<std::uint64_t> SweepContext::settle_effects() {
  std::vector<std::uint64_t> sizes(quorum.size());
  co_await in_parallel(quorum.executor(), sizes.size(), sizes.size(),
                       [&](std::size_t i) { return wait_for_effects(quorum, quorum.validator(i), sizes[i]); });
  std::erase(sizes, 0);
  std::ranges::sort(sizes);
  co_return sizes.empty() ? 0 : sizes[sizes.size() / 2];
}

ScopeSweep::ScopeSweep(SweepContext& context, CensusScope scope, std::size_t lanes, double weight)
    : context_(context),
      quorum_(context.quorum),
      scope_(std::move(scope)),
      at_once_(std::max<std::size_t>(context.options.at_once / lanes, 1)),
      lanes_(lanes),
      weight_(weight) {
  scope_.shards_at_once = std::max<std::size_t>(listings_in_flight / lanes, 1);
}

void ScopeSweep::advance_progress(double share_of_scope) {
  const double step = std::min(share_of_scope, 1 - share_);
  share_ += step;
  context_.report.share_done = std::min(context_.report.share_done + weight_ * step, 1.0);
  context_.show_progress();
}

// The accounts for which is_behind() holds.
std::set<Uid> ScopeSweep::find_behind() const {
  std::set<Uid> open;
  for_each_listed(quorum_, behind_, [&](const Uid& account, Weight weight) {
    if (weight > quorum_.network().committee.faulty_max()) open.insert(open.end(), account);
  });
  return open;
}

Task<void> ScopeSweep::sweep_active() {
  behind_ = co_await take_census_of_active(quorum_, scope_);
  add_silent(quorum_, behind_, scope_.skipped);
  co_await move_all(find_behind());
  co_await finish_bound_accounts();
}

Task<void> ScopeSweep::list_remaining() {
  behind_ = co_await take_census(quorum_, quorum_.network().epoch, scope_);
  add_silent(quorum_, behind_, report_.silent);
  for (const Uid& account : find_behind()) report_.left.push_back({account, "it is still in an earlier epoch"});
}

Task<void> ScopeSweep::move_all(std::set<Uid> accounts) {
  if (accounts.empty()) co_return;
  const std::size_t count = accounts.size();
  std::vector<std::vector<Uid>> by_shard(shard_count);
  while (!accounts.empty()) {
    Uid account = std::move(accounts.extract(accounts.begin()).value());
    by_shard[shard_of(account).value()].push_back(std::move(account));
  }
  std::vector<std::pair<ShardId, std::span<const Uid>>> pages;
  for (std::size_t i = 0; i < shard_count; ++i) {
    const ShardId shard = spread_shard(i);
    for (std::span<const Uid> rest = by_shard[shard.value()]; !rest.empty();
         rest = rest.subspan(pages.back().second.size()))
      pages.emplace_back(shard, rest.first(std::min(rest.size(), context_.pace.burst(batch_queries_max))));
  }
  std::vector<Uid> unusual;
  const std::size_t width = std::min(accounts_in_flight * pages.size() / count, pages_in_flight) / lanes_;
  co_await in_parallel(quorum_.executor(), pages.size(), width, [&](std::size_t i) {
    return move_page(pages[i].first, pages[i].second, unusual,
                     static_cast<double>(pages[i].second.size()) / static_cast<double>(count));
  });
  std::ranges::sort(unusual);
  co_await in_parallel(quorum_.executor(), unusual.size(), at_once_, [&](std::size_t i) { return move(unusual[i]); });
}

Task<void> ScopeSweep::move_page(ShardId shard, std::span<const Uid> accounts, std::vector<Uid>& unusual,
                                 double share) {
  co_await context_.pace.turns(accounts.size());
  const std::vector<std::size_t> moved = co_await context_.batches.migrate(shard, accounts);
  for (std::size_t i = 0; i < accounts.size(); ++i) {
    if (moved[i] == 0) {
      unusual.push_back(accounts[i]);
      continue;
    }
    if (!moves_lagging_) ++context_.report.moved;
    if (std::string why = moved_by(moved[i]); !why.empty()) why_.emplace(accounts[i], std::move(why));
  }
  advance_progress(share);
}

Task<void> ScopeSweep::sweep() {
  why_.clear();
  std::map<std::string, std::uint64_t> before;  // who lagged, at an earlier look
  bool finished_bound = false;                  // since accounts were last moved
  for (int looks = 0;; ++looks) {
    if (looks > 0 && has_all_shards()) co_await context_.settle_effects();
    behind_ = co_await take_census(quorum_, quorum_.network().epoch, scope_);
    std::set<Uid> open = find_behind();
    report_.lagging.clear();
    moves_lagging_ = open.empty();
    if (moves_lagging_) {
      finished_bound = true;
      co_await finish_bound_accounts();
      open = co_await find_lagging();
      const auto learns = [&](const auto& one) {
        return !before.contains(one.first) || one.second < before[one.first];
      };
      if (!settled_ && std::ranges::none_of(report_.lagging, learns)) break;  // the others never do, or they lie
      before = report_.lagging;
    }
    if (looks == checks_max) {
      for (const Uid& account : open) why_.try_emplace(account, "it is still in an earlier epoch");
      break;
    }
    ++context_.changes;
    why_.clear();
    finished_bound = false;
    insists_ = looks >= insists_from;
    co_await move_all(std::move(open));
  }
  if (!finished_bound) co_await finish_bound_accounts();
  for (auto& [account, why] : why_)
    if (is_behind(account)) report_.left.push_back({account, std::move(why)});
  add_silent(quorum_, behind_, report_.silent);
  advance_progress(1);
}

// According to more than f weight, and so to an honest validator.
bool ScopeSweep::is_behind(const Uid& account) const {
  return weight_of(quorum_, behind_, account) > quorum_.network().committee.faulty_max();
}

// Accounts that enough validators have in the newest epoch, but that others missed while they were offline.
Task<std::set<Uid>> ScopeSweep::find_lagging() {
  const Census all = co_await take_census(quorum_, Epoch(quorum_.network().epoch.value() + 1), scope_);
  add_silent(quorum_, all, report_.silent);
  behind_.resize(all.size());  // another epoch may have come in between, with one validator more
  Weight heard = 0;
  for (std::size_t i = 0; i < all.size(); ++i) heard += all[i] ? quorum_.validator(i).weight() : 0;
  const Weight faulty_max = quorum_.network().committee.faulty_max();
  std::set<Uid> lagging;
  for_each_listed(quorum_, all, [&](const Uid& uid, Weight weight) {
    if (weight <= faulty_max) return;  // see below
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (!all[i]) continue;
      if ((weight == heard || all[i]->contains(uid)) && !(behind_[i] && behind_[i]->contains(uid))) continue;
      lagging.insert(uid);
      ++report_.lagging[quorum_.validator(i).info().name];
    }
  });
  settled_ = false;
  for (std::size_t i = 0; i < behind_.size(); ++i) {
    std::vector<Uid> strays;
    if (behind_[i])
      std::ranges::copy_if(*behind_[i], std::back_inserter(strays),
                           [&](const Uid& it) { return weight_of(quorum_, all, it) <= faulty_max; });
    if (strays.empty()) continue;
    const Strays result = co_await settle_strays(i, strays);
    if (strays.size() > result.denied)
      report_.lagging[quorum_.validator(i).info().name] += strays.size() - result.denied;
    settled_ |= result.settled > 0;
  }
  co_return lagging;
}

// Settles accounts that at most f weight has open in an earlier epoch, where retired keys could still act for them.
// They may be invented, so a round that finds no real one is the last.
Task<ScopeSweep::Strays> ScopeSweep::settle_strays(std::size_t index, std::vector<Uid> accounts) {
  ValidatorConnection& validator = quorum_.validator(index);
  Strays strays;
  for (std::size_t first = 0; first < accounts.size(); first += at_once_) {
    const std::size_t before = strays.settled + strays.proven;
    co_await in_parallel(quorum_.executor(), std::min(at_once_, accounts.size() - first), at_once_,
                         [&](std::size_t i) { return settle_stray(validator, accounts[first + i], strays); });
    if (strays.settled + strays.proven == before) break;
  }
  co_return strays;
}

// The account was closed before this validator joined, or the other validators have missed its opening. They cannot follow
// if this one executed the opening on a certificate that nobody trusts any more (E11).
Task<void> ScopeSweep::settle_stray(ValidatorConnection& validator, Uid account, Strays& strays) {
  co_await context_.pace.turn();
  const auto known = co_await quorum_.query_account(account);
  if (known && known->closed && co_await quorum_.catch_up_validator(validator, account, known->next)) ++strays.settled;
  const auto parent = account.parent();
  const bool is_unopened = known ? !known->owner && !known->closed : known.error().kind == FailureKind::not_found;
  if (!is_unopened) co_return;
  bool is_proven = false;
  if (parent) {
    (void)co_await quorum_.catch_up(*parent);
    const SequenceNumber opening(account.parts().back());
    if ((co_await quorum_.find_deniers(*parent, opening)).empty()) {
      const auto now = co_await quorum_.read_account(account, Fresh::operations);
      if (now && now->owner) ++strays.settled;
      co_return;
    }
    is_proven = (co_await quorum_.demand_proof(validator, *parent, opening)).has_value();
  }
  ++strays.denied;
  if (is_proven) ++strays.proven;
  std::string why = fmt::format("only {} lists it, and {}", validator.info().name,
                                is_proven ? "a quorum cannot execute the request that opens it"
                                          : "shows no certificate that opens it; that validator may be faulty");
  if (std::ranges::count(report_.stuck, account, &SweepReport::Left::account) == 0)
    report_.stuck.push_back({std::move(account), std::move(why)});
}

Task<void> ScopeSweep::move(Uid account) {
  co_await context_.pace.turn();
  const auto caught_up = co_await quorum_.migrate_to_newest(account, std::nullopt, insists_);
  std::string why = caught_up ? moved_by(*caught_up) : caught_up.error().message;
  if (!caught_up && caught_up.error().refusal) {
    // Members may hold it for different locks, and one may invent its reason.
    for (Refusal& held : co_await quorum_.holds_on(account)) {
      why = co_await free_held(account, std::move(held));
      if (why.empty()) break;
    }
  }
  const bool moved = is_behind(account) && (why.empty() || caught_up.value_or(0) > 0);
  if (!why.empty()) why_.emplace(std::move(account), std::move(why));
  if (!moved) co_return;
  ++context_.report.moved;
  context_.show_progress();
}

// While the old committee still answers, bounds are narrowed and what remains is finished: afterwards its keys could forge
// standings that free an account from a certified request (E12). A bound at a single validator counts too.
Task<void> ScopeSweep::finish_bound_accounts() {
  if (quorum_.network().epoch == first_epoch || mutant("sweep_skips_bound")) co_return;
  report_.unfinished.clear();
  report_.stuck.clear();
  report_.silent.clear();
  report_.awaits_old_members = false;
  const Census bound = co_await take_census_of_bound(quorum_, scope_);
  add_silent(quorum_, bound, report_.silent);
  for (std::size_t at = quorum_.size(); const ValidatorConnection* member : outgoing_members(quorum_)) {
    if (at >= bound.size() || !bound[at] || context_.batches.has_missed(*member))
      context_.report.unheard.insert(member->info().name);
    ++at;
  }
  const std::uint64_t finished_before = context_.report.finished;
  std::set<Uid> tried;
  for (const auto& listed : bound) {
    if (!listed) continue;
    std::vector<Uid> accounts;
    std::ranges::set_difference(*listed, tried, std::back_inserter(accounts));
    for (std::size_t first = 0; first < accounts.size(); first += at_once_) {
      const auto batch = std::span(accounts).subspan(first, std::min(at_once_, accounts.size() - first));
      std::size_t existing = 0;
      tried.insert(batch.begin(), batch.end());
      co_await in_parallel(quorum_.executor(), batch.size(), batch.size(),
                           [&](std::size_t i) { return finish_bound(batch[i], existing); });
      if (existing < batch.size()) break;  // this validator lists accounts that the others do not know
    }
  }
  if (context_.report.finished > finished_before)  // they may have opened accounts
    co_await context_.settle_effects();
}

Task<void> ScopeSweep::finish_bound(Uid account, std::size_t& existing) {
  co_await context_.pace.turn();
  const auto known = co_await quorum_.query_account(account);
  if (!known && known.error().kind == FailureKind::not_found) co_return;
  ++existing;
  auto finished = co_await quorum_.finish_bound(account);
  const auto may_pass = [&] { return !finished && finished.error().kind == FailureKind::unavailable; };
  for (int attempt = 1; attempt < finish_attempts_max && may_pass(); ++attempt)
    finished = co_await quorum_.finish_bound(account);
  // E9: an outgoing member that voted for a lock withholds its standing, which may be the one that narrows the bound.
  if (may_pass() && finished.error().refusal && !mutant("lock_withholds_standing"))
    for (Refusal& held : co_await quorum_.holds_on(account)) {
      const std::string obstacle = co_await free_held(account, std::move(held));
      finished = co_await quorum_.finish_bound(account);
      if (!may_pass()) break;
      if (!obstacle.empty()) finished.error().message += "; " + obstacle;
    }
  if (finished) {
    context_.report.finished += *finished ? 1 : 0;
    co_return;
  }
  Failure why = std::move(finished.error());
  const bool unavailable = why.kind == FailureKind::unavailable;
  if (!unavailable && why.refusal && std::holds_alternative<PreviousRequestPending>(*why.refusal))
    why.message =
        "its owner signed several requests for one sequence number, and either of two may have been certified";
  if (unavailable && why.refusal) report_.awaits_old_members = true;
  (unavailable && !why.refusal ? report_.unfinished : report_.stuck)
      .push_back({std::move(account), std::move(why.message)});
}

std::string ScopeSweep::moved_by(std::size_t validators) const {
  return validators == quorum_.voters()
             ? ""
             : fmt::format("{} of {} validators have moved it", validators, quorum_.voters());
}

// Why it stays; empty: it is in the newest epoch.
Task<std::string> ScopeSweep::free_held(Uid account, Refusal held) {
  if (const auto* locked = std::get_if<AccountLocked>(&held))
    co_return co_await free_locked(std::move(account), locked->order.request, locked->order);
  if (const auto* contended = std::get_if<Contended>(&held); contended != nullptr && contended->lock)
    co_return co_await free_locked(std::move(account), contended->lock->request(), contended->lock->order.order);
  const auto* begun = std::get_if<PreviousRequestPending>(&held);
  if (begun == nullptr) co_return describe(held);
  if (std::holds_alternative<LockInto>(begun->pending.operation))
    co_return co_await free_locked(std::move(account), begun->pending, std::nullopt);
  co_return fmt::format(
      "operation {} was started before the validators supported epochs; only the owner can finish it, with 'zef wallet "
      "sync'",
      begun->pending.sequence_number.value());
}

// The proof of an instance's start. Its creator may have withheld the certificate: then a validator that voted for the lock has
// kept it, or the start binds the creator's account.
Task<Outcome<Proof>> ScopeSweep::reveal_start(Uid instance, std::optional<RequestOrder> lock) {
  auto start = co_await context_.instances.start_proof(instance);
  const auto creator = instance.parent();
  if (start || !creator || mutant("sweep_skips_bound")) co_return start;
  if (!lock || !lock->proof || !co_await quorum_.execute(*lock->proof))
    if (co_await quorum_.finish_bound(*creator) == true) ++context_.report.finished;
  co_return co_await context_.instances.start_proof(std::move(instance));
}

// Frees an account from an undecided instance, which the old committee aborts. The lock gets no further vote there, because
// that could split the votes. If the instance lacks its certificate, the next committee turns it into a Skip (E9).
Task<std::string> ScopeSweep::free_locked(Uid account, Request request, std::optional<RequestOrder> order) {
  const auto* into = std::get_if<LockInto>(&request.operation);
  if (into == nullptr || request.account != account) co_return "a validator reports an invalid lock";
  if (context_.options.member == nullptr)
    co_return fmt::format(
        "it is locked into instance {}: pass a validator's --key to end instances that their participants do not "
        "decide",
        into->instance.text());
  const auto start = co_await reveal_start(into->instance, order);
  if (!start) co_return start.error().message;
  if (find_start(*start, into->instance)->epoch != request.epoch || request.epoch >= quorum_.network().epoch)
    co_return "a validator reports a lock that belongs to no instance of an earlier epoch";
  QuorumDriver& old = quorum_.in(request.epoch);
  (void)co_await old.execute(*start);  // members that have left hear of it in no other way
  const auto view =
      co_await context_.instances.end(into->instance, *context_.options.member, context_.options.instance_time_max);
  if (!view) co_return view.error().message;
  ++context_.report.ended;
  const auto index = view->index_of(account);
  const auto proof = index ? decided_proof(*view, *index) : std::nullopt;
  if (proof) {
    if (const auto executed = co_await old.execute(*proof); !executed) co_return executed.error().message;
  }
  const auto caught_up = co_await quorum_.migrate_to_newest(account, proof ? std::nullopt : view->decided, true);
  if (!caught_up) co_return caught_up.error().message;
  co_return moved_by(*caught_up);
}

}  // namespace zef::migration
