#include "client/standings.h"

namespace zef::client {
namespace {

bool are_quorum(const QuorumDriver::Impl& committee, const Standings& standings) {
  Weight weight = 0;
  for (const auto& [index, standing] : standings) weight += committee.network.committee.find(index)->weight;
  return weight >= committee.network.committee.quorum();
}

struct SignatureQuery : Broadcast {
  using Broadcast::Broadcast;
  bool supplied = false;

  Task<bool> supply(ValidatorConnection& validator, RequestOrder order, Duration time) {
    const auto answer = co_await validator.ask(AskStanding{order.request.account, first_epoch, {}}, time);
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (refused != nullptr && refused->why == Refusal(PreviousRequestPending{order.request}) &&
        co_await validator.ask(SubmitOrder{std::move(order)}, time))
      supplied = true;
    co_return answer.has_value();
  }
};

}  // namespace

Task<bool> supply_signature(QuorumDriver::Impl& driver, RequestOrder order) {
  if (driver.previous == nullptr || order.request.epoch != first_epoch) co_return false;
  QuorumDriver::Impl* first = &driver;
  while (first->previous != nullptr) first = first->previous;
  const Duration time = driver.options.query_time_max;
  const auto query = std::make_shared<SignatureQuery>(driver.executor);
  first->broadcast(*query, QuorumDriver::Impl::Whom::voters,
                   [&](auto& validator) { return query->supply(validator, order, time); });
  co_await query->wait_for_weight(first->network.committee.quorum(), driver.executor.now() + time,
                                  driver.options.straggler_time);
  co_return query->supplied;
}

std::vector<std::string> unheard(const QuorumDriver::Impl& committee, const StandingsQuery& query) {
  std::vector<std::string> names;
  for (const auto& validator : committee.validators)
    if (validator->weight() > 0 && !query.standings.contains(validator->index()))
      names.push_back(validator->info().name);
  return names;
}

Task<CatchUpResult> show_fewer(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account,
                               Standings standings, MonotonicTime deadline) {
  CatchUpResult caught_up = CatchUpResult::impossible;
  while (caught_up == CatchUpResult::impossible) {
    standings.erase(std::ranges::max_element(standings, {}, [](const auto& one) { return one.second.standing.next; }));
    if (!are_quorum(*driver.previous, standings)) break;
    caught_up = co_await driver.show_standings(validator, account, standings, deadline);
  }
  co_return caught_up;
}

}  // namespace zef::client
