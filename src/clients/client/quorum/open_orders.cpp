// Completes the order that an account brings from the previous epoch: its bound (E5) or its inherited vote lock (P7).
#include <fmt/core.h>
#include <fmt/ranges.h>

#include "client/quorum/standings.h"
#include "client/quorum/submission.h"
#include "protocol/group.h"

namespace zef::client {
namespace {

// Whether the validator voted: for this order, for a conflicting one, or in a round.
Task<bool> ask_once(ValidatorConnection& validator, Query order, Duration time, std::optional<Refusal>& conflict) {
  const auto answer = co_await validator.ask(std::move(order), time);
  const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
  const bool conflicts = refused != nullptr &&
                         (std::holds_alternative<PreviousRequestPending>(refused->why) || is_permanent(refused->why));
  if (conflicts) conflict = refused->why;
  co_return conflicts || (answer && std::holds_alternative<Voted>(*answer));
}

struct ConflictQuery : Broadcast {
  using Broadcast::Broadcast;
  std::optional<Refusal> conflict;
};

// With another request or an attempt, the owner may have taken the vote of at most f weight away from this order. If a
// Byzantine member withholds its vote too, no retry helps: that is reported as a conflict, so that the two cannot hold up a sweep.
Task<Outcome<Certificate>> submit_bound(QuorumDriver::Impl& driver, RequestOrder order) {
  Poll poll;
  auto certificate = co_await driver.submit(order, poll);
  if (certificate || certificate.error().kind != FailureKind::unavailable) co_return certificate;
  const auto query = std::make_shared<ConflictQuery>(driver.executor);
  driver.broadcast(*query, QuorumDriver::Impl::Whom::all, [&](auto& validator) {
    return ask_once(validator, SubmitOrder{order}, driver.options.query_time_max, query->conflict);
  });
  co_await query->wait(driver.executor.now() + driver.options.operation_time_max);
  if (!query->conflict || query->weight() < driver.network.committee.quorum()) co_return certificate;
  certificate = co_await driver.submit(order, poll);
  if (certificate || certificate.error().kind != FailureKind::unavailable) co_return certificate;
  co_return failed(FailureKind::other_pending, describe(*query->conflict), query->conflict);
}

// The highest lock that the members can have entered with. They may have entered without the standing that has a higher one.
// A member may also be ahead, with a certificate that is too old for the others (E11). They reach it through their lock.
const Release* inherited_lock(const Standings& standings, const AccountSummary& state) {
  const Release* highest = nullptr;
  for (const auto& [index, given] : standings) {
    if (!given.lock || given.standing.next != state.next) continue;
    if (state.pending && *state.pending != given.lock->attempt().request) continue;
    if (highest == nullptr || given.lock->rank() > highest->rank()) highest = &*given.lock;
  }
  return highest;
}

// The owner may be completing the number in a round of its own, which is no reason to hold up the sweep.
Task<bool> complete_inherited(QuorumDriver::Impl& driver, Release lock) {
  const Uid account = lock.request().account;
  Poll poll;
  auto certificate = co_await driver.certify(std::move(lock), poll);
  co_return certificate &&
      (co_await driver.execute(std::make_shared<const Proof>(Proof{account, {}, std::move(*certificate), {}})))
          .has_value();
}

}  // namespace

Task<Outcome<bool>> QuorumDriver::Impl::finish_bound(Uid account) {
  if (previous == nullptr) co_return false;
  const auto query = previous->ask_standings(account, std::nullopt);
  ZEF_CO_TRY(co_await migrate_all(account, std::nullopt, true));
  ZEF_CO_TRY_ASSIGN(const auto& state, co_await query_account(account));
  if (!state.owner) co_return false;
  if (const Release* lock = inherited_lock(query->standings, state))
    co_return co_await complete_inherited(*this, *lock);
  if (!state.pending) co_return false;
  std::optional<RequestOrder> bound;
  for (const auto& [index, standing] : query->standings)
    for (const RequestOrder& order : standing.standing.pending)
      if (!bound && order.owner == *state.owner && hash_of(network.id, order.request) == *state.pending &&
          is_authorised(network.id, caches.clients, order))
        bound = order;
  if (!bound && query->weight() < previous->network.committee.quorum())
    co_return failed(FailureKind::unavailable, "too few validators of the previous epoch report what they voted for");
  if (!bound) co_return false;  // a request of this epoch, which its owner is finishing
  Weight for_others = 0;
  for (const auto& [index, answer] : state.answers)
    if (answer.next == state.next && answer.pending && answer.pending != state.pending)
      for_others += network.committee.find(index)->weight;
  if (for_others > network.committee.faulty_max())
    co_return failed(FailureKind::other_pending,
                     "the account's owner has split the votes among several requests for one sequence number");
  if (for_others > 0) {  // that member had no bound, so the standings that are still missing may lift it everywhere
    co_await query->wait(query->deadline);
    (void)co_await migrate_all(account, std::nullopt, true);
    if (const auto now = co_await query_account(account); now && now->pending != state.pending) co_return false;
  }
  auto certificate = co_await submit_bound(*this, std::move(*bound));
  if (!certificate && certificate.error().kind == FailureKind::out_of_date) co_return false;  // the owner was faster
  if (!certificate && certificate.error().refusal && std::holds_alternative<Unavailable>(*certificate.error().refusal))
    co_return false;  // P5: the owner has begun to complete it with attempts
  if (const auto names = unheard(*previous, *query); !certificate && certificate.error().refusal && !names.empty())
    co_return failed(FailureKind::unavailable,
                     fmt::format("only the standing of {} in epoch {} can still free the account",
                                 fmt::join(names, " or "), previous->network.epoch.value()),
                     std::move(certificate.error().refusal));
  if (!certificate) co_return std::unexpected(std::move(certificate.error()));
  ZEF_CO_TRY(co_await execute(std::make_shared<const Proof>(Proof{account, {}, std::move(*certificate), {}})));
  co_return true;
}

}  // namespace zef::client
