#include "migration/unusual_accounts.h"

#include <fmt/core.h>

#include "base/mutant.h"
#include "base/parallel.h"
#include "protocol/instance_rules.h"

namespace zef::migration {
namespace {

constexpr int finish_attempts_max = 3;

// Why the migration has failed; empty if it has not.
std::string problem_of(const Outcome<std::size_t>& validators) {
  if (!validators) return validators.error().message;
  return *validators == 0 ? "no validator has moved it, as too few members of the previous committee give standings"
                          : "";
}

Task<void> add_if_silent(ValidatorConnection& member, AskStanding query, Duration timeout,
                         std::set<ValidatorIndex>& silent) {
  if (member.weight() == 0) co_return;
  const auto answer = co_await member.ask(std::move(query), timeout);
  if (!answer ||
      !(std::holds_alternative<SignedStanding>(*answer) || std::holds_alternative<StandingWithLock>(*answer)))
    silent.insert(member.index());
}

}  // namespace

Task<Handled> UnusualAccounts::migrate(ValidatorConnection& lister, Uid account, bool insists) {
  const auto known = co_await quorum_.query_account(account);
  if (known ? !known->owner && !known->closed : known.error().kind == FailureKind::not_found)
    co_return co_await settle_unopened(lister, std::move(account));
  if (known && known->closed)  // retired keys could still act for it at the lister
    co_return (co_await quorum_.catch_up_validator(lister, account, known->next)) ? Handled::migrated : Handled::lags;
  const auto moved = co_await quorum_.migrate_to_newest(account, std::nullopt, insists);
  std::string why = problem_of(moved);
  if (!moved && moved.error().refusal) {
    // Members may hold it for different locks, and one may invent its reason.
    for (Refusal& held : co_await quorum_.holds_on(account)) {
      why = co_await free_held(account, std::move(held));
      if (why.empty()) break;
    }
  }
  if (!why.empty()) {
    report_.left.push_back({std::move(account), std::move(why)});
    co_return moved ? Handled::fruitless : Handled::unchanged;
  }
  ++report_.moved;
  co_await finish_bound(std::move(account));
  co_return Handled::migrated;
}

// The other validators have missed the opening. They cannot follow if the lister has executed it on a certificate that is
// no longer trusted (E11).
Task<Handled> UnusualAccounts::settle_unopened(ValidatorConnection& lister, Uid account) {
  bool is_proven = false;
  if (const auto parent = account.parent()) {
    (void)co_await quorum_.catch_up(*parent);
    const SequenceNumber opening(account.parts().back());
    if ((co_await quorum_.find_deniers(*parent, opening)).empty()) {
      const auto now = co_await quorum_.read_account(account, Fresh::operations);
      co_return now && now->owner ? Handled::migrated : Handled::lags;  // the next pass migrates it
    }
    is_proven = (co_await quorum_.demand_proof(lister, *parent, opening)).has_value();
  }
  report_.stuck.push_back(
      {std::move(account),
       fmt::format("only {} lists it, and {}", lister.info().name,
                   is_proven ? "a quorum cannot execute the request that opens it"
                             : "shows no certificate that opens it; that validator may be faulty")});
  co_return is_proven ? Handled::unchanged : Handled::fruitless;
}

Task<Handled> UnusualAccounts::settle_bound(Uid account) {
  const auto known = co_await quorum_.query_account(account);
  if (!known && known.error().kind == FailureKind::not_found) co_return Handled::fruitless;
  co_await finish_bound(std::move(account));
  co_return Handled::unchanged;
}

// While the old committee still responds, bounds are narrowed and what remains is finished. Afterwards its keys could forge
// standings that free an account from a certified request (E12).
Task<void> UnusualAccounts::finish_bound(Uid account) {
  if (mutant("sweep_skips_bound")) co_return;
  undecided_.erase(account);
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
  std::set<ValidatorIndex> silent;
  if (may_pass() && finished.error().refusal) {
    silent = co_await find_silent(account);
    if (silent.empty()) finished = co_await quorum_.finish_bound(account);  // the member has returned meanwhile
  }
  const bool is_held = undecided_.erase(account) > 0;
  if (finished) {
    report_.finished += *finished ? 1 : 0;
    co_return;
  }
  Failure why = std::move(finished.error());
  const bool unavailable = why.kind == FailureKind::unavailable;
  if (!unavailable && why.refusal && std::holds_alternative<PreviousRequestPending>(*why.refusal))
    why.message =
        "its owner signed several requests for one sequence number, and either of two may have been certified";
  report_.awaited.merge(silent);
  // After another epoch the instance could never be decided, so the sweep is not complete.
  const bool is_stuck = (!unavailable || why.refusal) && !is_held;
  (is_stuck ? report_.stuck : report_.unfinished).push_back({std::move(account), std::move(why.message)});
}

// The members of the previous committee that give no standing for the account.
Task<std::set<ValidatorIndex>> UnusualAccounts::find_silent(Uid account) {
  const AskStanding query{std::move(account), Epoch(quorum_.network().epoch.value() - 1), {}};
  QuorumDriver& before = quorum_.in(query.epoch);
  std::set<ValidatorIndex> silent;
  co_await in_parallel(quorum_.executor(), before.size(), before.size(), [&](std::size_t seat) {
    return add_if_silent(before.validator(seat), query, quorum_.options().query_time_max, silent);
  });
  co_return silent;
}

Task<std::string> UnusualAccounts::free_held(Uid account, Refusal held) {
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
Task<Outcome<Proof>> UnusualAccounts::reveal_start(Uid instance, std::optional<RequestOrder> lock) {
  auto start = co_await instances_.start_proof(instance);
  const auto creator = instance.parent();
  if (start || !creator || mutant("sweep_skips_bound")) co_return start;
  if (!lock || !lock->proof || !co_await quorum_.execute(*lock->proof))
    if (co_await quorum_.finish_bound(*creator) == true) ++report_.finished;
  co_return co_await instances_.start_proof(std::move(instance));
}

// Frees an account from an undecided instance, which the old committee aborts. The lock gets no further vote there, because
// that could split the votes. If the instance lacks its certificate, the next committee turns it into a Skip (E9).
Task<std::string> UnusualAccounts::free_locked(Uid account, Request request, std::optional<RequestOrder> order) {
  const auto* into = std::get_if<LockInto>(&request.operation);
  if (into == nullptr || request.account != account) co_return "a validator reports an invalid lock";
  if (!options_.member)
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
  const auto view = co_await instances_.end(into->instance, *options_.member, options_.instance_time_max);
  if (!view) {
    undecided_.insert(account);
    co_return view.error().message;
  }
  ++report_.ended;
  const auto index = view->index_of(account);
  const auto proof = index ? decided_proof(*view, *index) : std::nullopt;
  if (proof) {
    if (const auto executed = co_await old.execute(*proof); !executed) co_return executed.error().message;
  }
  co_return problem_of(co_await quorum_.migrate_to_newest(account, proof ? std::nullopt : view->decided, true));
}

}  // namespace zef::migration
