// Completes the orders that an account brings from the previous epoch: the one that binds it (E5), or else one that a
// standing has disclosed (E12).
#include <fmt/core.h>
#include <fmt/ranges.h>

#include "base/mutant.h"
#include "client/closed_recipients.h"
#include "client/standings.h"
#include "protocol/group.h"
#include "protocol/request_rules.h"

namespace zef::client {
namespace {

// Whether the validator voted, for this order or for a conflicting one.
Task<bool> ask_once(ValidatorConnection& validator, Query order, Duration time, std::optional<Refusal>& conflict) {
  const auto answer = co_await validator.ask(std::move(order), time);
  const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
  const bool conflicts = refused != nullptr && std::holds_alternative<PreviousRequestPending>(refused->why);
  if (conflicts) conflict = refused->why;
  co_return conflicts || (answer && std::holds_alternative<Voted>(*answer));
}

struct ConflictQuery : Broadcast {
  using Broadcast::Broadcast;
  std::optional<Refusal> conflict;
};

// An owner who signed several requests may have taken the vote of at most f weight away from this one. If a Byzantine member
// withholds its vote too, no retry helps: that is reported as a conflict, so that the two cannot hold up a sweep.
Task<Outcome<Certificate>> submit_bound(QuorumDriver::Impl& driver, RequestOrder order) {
  auto certificate = co_await driver.submit(order);
  if (certificate || certificate.error().kind != FailureKind::unavailable) co_return certificate;
  const auto query = std::make_shared<ConflictQuery>(driver.executor);
  driver.broadcast(*query, QuorumDriver::Impl::Whom::all, [&](auto& validator) {
    return ask_once(validator, SubmitOrder{order}, driver.options.query_time_max, query->conflict);
  });
  co_await query->wait(driver.executor.now() + driver.options.operation_time_max);
  if (!query->conflict || query->weight() < driver.network.committee.quorum()) co_return certificate;
  certificate = co_await driver.submit(order);
  if (certificate || certificate.error().kind != FailureKind::unavailable) co_return certificate;
  co_return failed(FailureKind::other_pending, describe(*query->conflict), query->conflict);
}

// The valid, funded transfers and skips that standings name for the account's next number, most weight first.
std::vector<RequestOrder> disclosed_orders(QuorumDriver::Impl& driver, const Standings& standings,
                                           const AccountSummary& state) {
  const AccountFacts facts{state.owner, state.proven_balance, state.next, state.head};
  std::map<Hash, std::pair<Weight, const RequestOrder*>> named;
  for (const auto& [index, standing] : standings)
    for (const RequestOrder& order : standing.standing.pending) {
      const Request& request = order.request;
      if (request.account != state.account || request.epoch >= driver.network.epoch ||
          !completes_when_abandoned(request) || !check_owner(facts, order) || !check_position(facts, request) ||
          !check_operation(driver.network, facts, request) ||
          !is_authorised(driver.network.id, driver.caches.clients, order))
        continue;
      auto& [weight, found] = named[hash_of(driver.network.id, request)];
      weight += driver.previous->network.committee.find(index)->weight;
      found = &order;
    }
  std::multimap<Weight, const RequestOrder*, std::greater<>> by_weight;
  for (const auto& [hash, entry] : named) by_weight.insert(entry);
  std::vector<RequestOrder> orders;
  for (const auto& [weight, order] : by_weight) orders.push_back(*order);
  return orders;
}

// Any client could race a disclosed order against the owner's next one. Using the number voids all of them. The claim
// yields to the owner, and a failure does not hold up the sweep.
Task<bool> complete_disclosed(QuorumDriver::Impl& driver, std::shared_ptr<StandingsQuery> query, AccountSummary state) {
  if (mutant("disclosed_order_stays_open")) co_return false;
  co_await query->wait(driver.executor.now() + driver.options.standing_time);
  for (const RequestOrder& order : disclosed_orders(driver, query->standings, state)) {
    if (co_await pays_closed_account(driver.executor, driver, order.request) != false) continue;
    if (auto certificate = co_await driver.claim_and_submit(order, ClaimMode::yield)) {
      const auto proof = std::make_shared<const Proof>(Proof{state.account, {}, std::move(*certificate), {}});
      co_return (co_await driver.execute(proof)).has_value();
    }
  }
  co_return false;
}

}  // namespace

Task<Outcome<bool>> QuorumDriver::Impl::finish_bound(Uid account) {
  if (previous == nullptr) co_return false;
  const auto query = previous->ask_standings(account, std::nullopt);
  ZEF_CO_TRY(co_await migrate_all(account, std::nullopt, true));
  ZEF_CO_TRY_ASSIGN(const auto& state, co_await query_account(account));
  if (!state.owner) co_return false;
  if (!state.pending) co_return co_await complete_disclosed(*this, query, state);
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
    if (const auto now = co_await query_account(account); now && now->pending != state.pending)
      co_return co_await complete_disclosed(*this, query, *now);
  }
  auto certificate = co_await submit_bound(*this, std::move(*bound));
  if (!certificate && certificate.error().kind == FailureKind::out_of_date) co_return false;  // the owner was faster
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
