#include "client/survey.h"

#include <algorithm>

#include "base/parallel.h"
#include "client/verdict.h"

namespace zef::client {
namespace {

constexpr std::size_t roots = 16;  // answers to what is asked here are not signed

// The most that validators of more than f weight have executed at least.
std::uint64_t executed_by_some_honest(const Network& network, const std::vector<Standing>& standings) {
  std::vector<std::pair<std::uint64_t, Weight>> all;
  for (std::size_t i = 0; i < standings.size(); ++i)
    if (standings[i].totals)
      all.emplace_back(standings[i].totals->executed,
                       network.committee.find(ValidatorIndex(static_cast<std::uint16_t>(i)))->weight);
  std::ranges::sort(all, std::greater<>{});
  Weight weight = 0;
  for (const auto& [executed, its] : all)
    if ((weight += its) > network.committee.faulty_max()) return executed;
  return 0;
}

}  // namespace

Survey::Survey(Executor& executor, net::Transport& transport, const Network& network,
               const std::vector<net::Address>& addresses)
    : executor_(executor), network_(network), caches_(make_caches(network.committee, roots, roots, 0)) {
  for (std::size_t i = 0; i < addresses.size(); ++i)
    validators_.push_back(std::make_unique<ValidatorConnection>(
        executor, transport, network, caches_, ValidatorIndex(static_cast<std::uint16_t>(i)), addresses[i]));
}

Task<> Survey::ask(std::size_t index, Duration time_max, Standing& standing) {
  ValidatorConnection& validator = *validators_[index];
  const MonotonicTime asked = executor_.now();
  auto totals = co_await validator.totals(time_max);
  standing.latency = executor_.now() - asked;
  if (totals)
    standing.totals = *totals;
  else
    standing.trouble = describe_complaint(totals.error());
}

Task<NetworkStandings> Survey::look(Duration time_max) {
  NetworkStandings all;
  all.validators.resize(validators_.size());
  Weight answering = 0;
  co_await in_parallel(executor_, validators_.size(), validators_.size(), [&](std::size_t i) {
    all.validators[i].name = validators_[i]->info().name;
    all.validators[i].address = net::to_string(validators_[i]->address());
    return ask(i, time_max, all.validators[i]);
  });
  const std::uint64_t executed = executed_by_some_honest(network_, all.validators);
  for (std::size_t i = 0; i < all.validators.size(); ++i) {
    Standing& standing = all.validators[i];
    if (!standing.totals) continue;
    answering += validators_[i]->weight();
    standing.behind = executed - std::min(executed, standing.totals->executed);
  }
  all.quorum = answering >= network_.committee.quorum();
  co_return all;
}

}  // namespace zef::client
