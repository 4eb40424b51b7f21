// S4: the orders that validators keep for the next operation of an account. An order proves itself by its signature
// or approvals, so one validator's response is enough.
#include "client/quorum_impl.h"
#include "protocol/group.h"
#include "protocol/request_rules.h"

namespace zef::client {
namespace {

struct PendingQuery : Broadcast {
  using Broadcast::Broadcast;
  AccountSummary found;
  std::map<Hash, RequestOrder> orders;  // by the hash of the request
  std::set<ValidatorIndex> responded;

  Task<bool> ask(QuorumDriver::Impl& driver, ValidatorConnection& validator, AskPending query) {
    auto answer = co_await validator.ask(std::move(query), driver.options.query_time_max);
    responded.insert(validator.index());
    auto* pending = answer ? std::get_if<PendingOrder>(&*answer) : nullptr;
    if (pending == nullptr) co_return answer.has_value();
    RequestOrder& order = pending->order;
    order.proof.reset();  // approvals do not cover it
    const Request& request = order.request;
    const bool fits = request.account == found.account && request.sequence_number == found.next &&
                      request.previous == found.head && order.owner == found.owner && check_shape(request) &&
                      is_authorised(driver.network.id, driver.caches.clients, order);
    if (fits) orders.try_emplace(hash_of(driver.network.id, request), order);
    co_return fits;
  }
};

}  // namespace

Task<std::vector<RequestOrder>> QuorumDriver::pending_orders(AskPending query, AccountSummary found) {
  Impl& driver = now();
  const auto asked = std::make_shared<PendingQuery>(executor());
  asked->found = found;
  driver.broadcast(*asked, Impl::Whom::voters, [&](auto& validator) { return asked->ask(driver, validator, query); });
  const MonotonicTime deadline = executor().now() + options().query_time_max;
  if (found.pending)  // an honest validator has it, and may be the slowest
    co_await asked->wait(deadline, [&] { return asked->orders.contains(*found.pending); });
  else
    co_await asked->wait_for_weight(driver.network.committee.quorum(), deadline, options().standing_time, [&] {
      return std::ranges::all_of(found.answers, [&](const auto& answer) {
        return !answer.second.pending || asked->responded.contains(answer.first) ||
               asked->orders.contains(*answer.second.pending);
      });
    });
  std::vector<RequestOrder> orders;
  for (const auto& [hash, order] : asked->orders)
    if (!found.pending || hash == *found.pending) orders.push_back(order);
  co_return orders;
}

}  // namespace zef::client
