#include "client/quorum/survey.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/parallel.h"
#include "client/quorum/quorum_impl.h"
#include "client/quorum/verdict.h"
#include "net/http_address.h"
#include "protocol/probes.h"
#include "protocol/refusal_prefixes.h"

namespace zef::client {
namespace {

constexpr std::size_t roots = 16;

}  // namespace

Survey::Survey(Executor& executor, net::Transport& transport, const Network& network,
               const std::vector<net::Address>& addresses)
    : executor_(executor),
      network_(network),
      caches_(make_caches(network.committee, roots, roots, 0)),
      memories_(addresses.size()) {
  for (std::size_t i = 0; i < addresses.size(); ++i)
    validators_.push_back(std::make_unique<ValidatorConnection>(
        executor, transport, network, caches_, ValidatorIndex(static_cast<std::uint16_t>(i)), addresses[i]));
}

Task<> Survey::ask_totals(std::size_t index, Duration time_max, ValidatorStatus& status) {
  ValidatorConnection& validator = *validators_[index];
  const MonotonicTime asked = executor_.now();
  auto totals = co_await validator.totals(time_max);
  status.latency = executor_.now() - asked;
  if (totals)
    status.totals = *totals;
  else
    status.trouble = describe_validator_error(totals.error());
}

Task<> Survey::probe_vote(std::size_t index, Duration time_max, ValidatorStatus& status) {
  auto answer = co_await validators_[index]->ask(attempt_probe(), time_max);
  const auto refusal = [&answer]() -> const Refusal* {
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    return refused != nullptr ? &refused->why : nullptr;
  };
  // A gateway of an earlier release rejects an attempt with a bare HTTP error, as a wrong URL does.
  const auto lacks_gateway = [&refusal] {
    const auto* unavailable = std::get_if<Unavailable>(refusal());
    return unavailable != nullptr && unavailable->why.starts_with(no_gateway_prefix);
  };
  const bool rejected = lacks_gateway() || (refusal() != nullptr && holds_any<Malformed, NotSupportedYet>(*refusal()));
  if (rejected) answer = co_await validators_[index]->ask(vote_probe(), time_max);
  const auto* unavailable = std::get_if<Unavailable>(refusal());
  // A validator that is down, perhaps for its upgrade, counts as what it was last.
  if (answer && !lacks_gateway() && (unavailable == nullptr || rejected)) memories_[index].outdated = rejected;
  status.outdated = memories_[index].outdated;
  if (unavailable != nullptr)
    status.unfit = unavailable->why;
  else if (!answer && status.unfit.empty())
    status.unfit = "no response to a request for a vote: " + answer.error().message;
}

Task<> Survey::probe_key(std::size_t index, Duration time_max, ValidatorStatus& status) {
  ValidatorConnection& validator = *validators_[index];
  const QueryAccount probe = key_probe(static_cast<std::uint64_t>(executor_.wall_now().time_since_epoch().count()));
  const std::uint64_t bad_signatures = validator.counters().bad_signatures;
  const auto state = co_await validator.account(probe.account, probe.nonce, time_max);
  if (state)
    memories_[index].signed_at = executor_.now();
  else if (const auto* unavailable = std::get_if<Unavailable>(std::get_if<Refusal>(&state.error())))
    status.unfit = unavailable->why;
  else if (validator.counters().bad_signatures > bad_signatures)
    status.unfit = fmt::format("it does not sign with the key that has this seat in epoch {}", network_.epoch.value());
  else if (status.unfit.empty())
    status.unfit = "no signed response: " + describe_validator_error(state.error());
}

Task<> Survey::ask(std::size_t index, Duration time_max, SurveyEconomy economy, ValidatorStatus& status) {
  status = {};
  status.name = validators_[index]->info().name;
  status.address = net::to_string(validators_[index]->address());
  status.vacant = validators_[index]->weight() == 0;
  if (status.vacant) co_return;
  Memory& memory = memories_[index];
  const auto lasts = [this](std::optional<MonotonicTime> at, Duration time) {
    return at && executor_.now() - *at < time;
  };
  status.spared = economy.resting == index || (economy.only_failed && memory.voted_at) ||
                  (net::is_http(validators_[index]->address()) && lasts(memory.voted_at, economy.hosted_lasts));
  status.outdated = memory.outdated && economy.resting != index;
  if (status.spared) co_return;
  const std::size_t probes = lasts(memory.signed_at, economy.signature_lasts) ? 2 : 3;
  co_await in_parallel(executor_, probes, probes, [&](std::size_t i) {
    if (i == 0) return ask_totals(index, time_max, status);
    return i == 1 ? probe_vote(index, time_max, status) : probe_key(index, time_max, status);
  });
  if (status.votes())
    memory.voted_at = executor_.now();
  else
    memory.signed_at = memory.voted_at = std::nullopt;
}

bool Survey::is_outdated(const std::vector<ValidatorStatus>& statuses) const {
  Weight others = 0;
  for (std::size_t i = 0; i < statuses.size(); ++i)
    if (!statuses[i].outdated) others += validators_[i]->weight();
  return others < network_.committee.quorum();
}

bool Survey::is_quorum(const std::vector<ValidatorStatus>& statuses, bool counts_spared) const {
  const bool counts_outdated = is_outdated(statuses);
  Weight voting = 0;
  for (std::size_t i = 0; i < statuses.size(); ++i)
    if (statuses[i].votes() && (counts_spared || !statuses[i].spared) && (counts_outdated || !statuses[i].outdated))
      voting += validators_[i]->weight();
  return voting >= network_.committee.quorum();
}

// Once a validator fails, old results no longer make a quorum, and a silent one that is needed gets time to start.
Task<> Survey::ask_hosted_again(Duration time_max, SurveyEconomy economy, std::vector<ValidatorStatus>& statuses) {
  const bool any_fails = std::ranges::any_of(statuses, [](const auto& one) { return !one.vacant && !one.votes(); });
  const bool needed = any_fails && !economy.only_failed && !is_quorum(statuses, /*counts_spared=*/false);
  std::vector<std::size_t> again;
  for (std::size_t i = 0; i < statuses.size(); ++i) {
    if (!net::is_http(validators_[i]->address()) || economy.resting == i || statuses[i].vacant) continue;
    const bool may_be_starting = economy.awaits_starts && !statuses[i].responds() && !memories_[i].failed;
    if (statuses[i].spared ? needed : may_be_starting && (needed || economy.own == i)) again.push_back(i);
  }
  const Duration timeout = economy.awaits_starts ? std::max(time_max, cold_start_time_max - time_max) : time_max;
  economy.hosted_lasts = {};
  co_await in_parallel(executor_, again.size(), again.size(),
                       [&](std::size_t i) { return ask(again[i], timeout, economy, statuses[again[i]]); });
}

Task<CommitteeStatus> Survey::probe(Duration time_max, SurveyEconomy economy) {
  CommitteeStatus all;
  all.validators.resize(validators_.size());
  co_await in_parallel(executor_, validators_.size(), validators_.size(),
                       [&](std::size_t i) { return ask(i, time_max, economy, all.validators[i]); });
  co_await ask_hosted_again(time_max, economy, all.validators);
  std::map<std::uint64_t, Weight> counts;
  for (std::size_t i = 0; i < validators_.size(); ++i) {
    const ValidatorStatus& status = all.validators[i];
    std::optional<std::uint64_t>& its = memories_[i].executed;
    if (!status.spared || !economy.keeps_counts)
      its = status.totals ? std::optional(status.totals->executed) : std::nullopt;
    if (its) counts[*its] += validators_[i]->weight();
  }
  const std::uint64_t executed = highest_reached(counts, network_.committee.faulty_max() + 1).value_or(0);
  for (std::size_t i = 0; i < all.validators.size(); ++i) {
    ValidatorStatus& status = all.validators[i];
    memories_[i].failed = !status.votes();
    status.behind = executed - std::min(executed, memories_[i].executed.value_or(executed));
  }
  all.quorum = is_quorum(all.validators, /*counts_spared=*/true);
  all.outdated = is_outdated(all.validators);
  co_return all;
}

Task<> Survey::ask_epochs(ValidatorConnection& validator, Duration time_max, EpochTally& tally) {
  auto answer = co_await validator.ask(AskEpochs{tally.from()}, time_max);
  if (auto* known = answer ? std::get_if<KnownEpochs>(&*answer) : nullptr)
    tally.add(validator.weight(), std::move(known->decisions));
}

Task<> Survey::learn_epochs(CommitteeStatus seen, Duration time_max) {
  std::vector<std::size_t> responding;
  for (std::size_t i = 0; i < seen.validators.size(); ++i)
    if (seen.validators[i].totals) responding.push_back(i);
  EpochTally tally(network_);
  co_await in_parallel(executor_, responding.size(), validators_.size(),
                       [&](std::size_t i) { return ask_epochs(*validators_[responding[i]], time_max, tally); });
  tally.choose(/*is_complete=*/true);
}

Task<> Survey::read_report(std::size_t index, const ValidatorStatus& status, Duration time_max) {
  if (status.spared) co_return;
  reports_[index].reset();
  if (!status.totals) co_return;
  if (auto got = co_await ask_report(*validators_[index], network_, /*fresh=*/false, time_max))
    reports_[index] = std::move(got->report);
}

Task<Reports> Survey::read_reports(CommitteeStatus seen, Duration time_max) {
  co_await in_parallel(executor_, validators_.size(), validators_.size(),
                       [&](std::size_t i) { return read_report(i, seen.validators.at(i), time_max); });
  co_return reports_;
}

}  // namespace zef::client
