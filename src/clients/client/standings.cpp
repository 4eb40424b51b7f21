#include "client/standings.h"

#include "base/mutant.h"
#include "protocol/group.h"

namespace zef::client {
namespace {

bool are_quorum(const QuorumDriver::Impl& committee, const Standings& standings) {
  Weight weight = 0;
  for (const auto& [index, standing] : standings) weight += committee.network.committee.find(index)->weight;
  return weight >= committee.network.committee.quorum();
}

Standings without_approvals(Standings standings) {
  std::erase_if(standings, [](const auto& one) { return has_approvals(one.second.standing); });
  return standings;
}

// A member that lags still names a group order whose number is used. Once it has executed that number, it names none.
Task<bool> renew_standing(QuorumDriver::Impl& old, StandingsQuery& renewed, SignedStanding stale) {
  if (stale.standing.next > sequence_number_last) co_return false;
  ValidatorConnection& member = *old.validators[stale.validator.value()];
  const SequenceNumber after(stale.standing.next.value() + 1);
  if (is_behind(co_await old.catch_up_account(member, renewed.account, after, renewed.deadline))) co_return false;
  co_return co_await old.ask_standing(renewed, member);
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

Task<CatchUpResult> show_without_approvals(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account,
                                           Standings standings, MonotonicTime deadline) {
  QuorumDriver::Impl& old = *driver.previous;
  const auto renewed = std::make_shared<StandingsQuery>(driver.executor);
  renewed->account = account;
  renewed->deadline = std::min(deadline, driver.executor.now() + driver.options.query_time_max);
  renewed->standings = without_approvals(standings);
  if (renewed->standings.size() == standings.size() || mutant("no_retry_without_groups"))
    co_return CatchUpResult::impossible;
  const auto suffice = [&] { return are_quorum(old, without_approvals(renewed->standings)); };
  for (const auto& [index, standing] : standings)
    if (has_approvals(standing.standing) && !suffice())
      renewed->start(old.scope, renew_standing(old, *renewed, standing));
  co_await renewed->wait(renewed->deadline, suffice);
  if (!suffice()) co_return CatchUpResult::impossible;
  standings = without_approvals(renewed->standings);
  const CatchUpResult caught_up = co_await driver.show_standings(validator, account, standings, deadline);
  if (caught_up != CatchUpResult::impossible) co_return caught_up;
  co_return co_await show_fewer(driver, validator, account, std::move(standings), deadline);
}

}  // namespace zef::client
