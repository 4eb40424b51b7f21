#include "client/quorum/standings.h"

#include "protocol/request_rules.h"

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

std::optional<GivenStanding> standing_in(QuorumDriver::Impl& committee, const ValidatorConnection& member,
                                         const Uid& account, const Answer& answer) {
  const auto* locked = std::get_if<StandingWithLock>(&answer);
  const auto* plain = std::get_if<SignedStanding>(&answer);
  if (locked == nullptr && plain == nullptr) return std::nullopt;
  const ShownStanding shown = locked != nullptr ? locked->shown() : ShownStanding{*plain, {}};
  const auto& [standing, validator, signature] = shown.signed_standing;
  const Network& network = committee.network;
  // Such an order could make the message that shows the standings too long for any validator.
  const auto is_malformed = [](const RequestOrder& order) { return order.proof || !check_shape(order.request); };
  if (validator != member.index() || member.weight() == 0 || standing.account != account ||
      standing.epoch != network.epoch || std::ranges::any_of(standing.pending, is_malformed) ||
      !verify_leaf(network.id, committee.caches.validators, member.info().public_key, shown.leaf(network.id),
                   signature))
    return std::nullopt;
  if (locked == nullptr) return GivenStanding{*plain};
  if (!fits_standing(locked->lock, standing) || !verify_release(network, committee.caches, locked->lock))
    return std::nullopt;
  return GivenStanding{locked->signed_standing, locked->lock};
}

Query query_to_show(const Uid& account, const Standings& standings) {
  if (std::ranges::none_of(standings, [](const auto& one) { return one.second.lock.has_value(); })) {
    ShowStandings shown{.account = account, .standings = {}};
    for (const auto& [index, standing] : standings) shown.standings.push_back(standing);
    return shown;
  }
  const auto highest = std::ranges::max_element(standings, {}, [](const auto& one) { return one.second.progress(); });
  ShowLockedStandings shown{.account = account, .standings = {}, .highest = highest->second.lock};
  for (const auto& [index, standing] : standings)
    shown.standings.push_back(
        {standing, standing.lock ? std::optional(standing.lock->certificate.vote) : std::nullopt});
  return shown;
}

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
    standings.erase(std::ranges::max_element(standings, {}, [](const auto& one) { return one.second.progress(); }));
    if (!are_quorum(*driver.previous, standings)) break;
    caught_up = co_await driver.show_standings(validator, account, standings, deadline);
  }
  co_return caught_up;
}

}  // namespace zef::client
