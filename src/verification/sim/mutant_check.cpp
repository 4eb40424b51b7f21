#include "sim/mutant_check.h"

#include <algorithm>

#include "base/check.h"

namespace zef::sim {

namespace {

using MutantOutcome = MutantResult::Outcome;

constexpr std::uint64_t seeds_per_search_step = 2;

std::string violation_text(const Violation& violation) { return violation.invariant + ": " + violation.what; }

void record_run(MutantResult& result, const WorldResult& world) {
  if (result.outcome == MutantOutcome::caught || world.violations.empty()) return;
  const PinnedWorld& pinned = result.mutant.world;
  const auto expected = std::ranges::find_if(world.violations, [&](const Violation& violation) {
    return violation.invariant == pinned.invariant && violation.what.contains(pinned.message);
  });
  if (expected != world.violations.end())
    result = {result.mutant, MutantOutcome::caught, world.seed, violation_text(*expected)};
  else if (result.violation.empty())
    result.violation = violation_text(world.violations.front());
}

WorldOptions mutated_world(const Mutant& mutant, std::uint64_t seed) {
  WorldOptions world = pinned_world(mutant.world, seed);
  world.mutant = mutant.name;
  return world;
}

void search_seeds(MutantResult& result, const RunWorlds& run, std::uint64_t& operations_left) {
  const PinnedWorld& pinned = result.mutant.world;
  std::uint64_t seed = 1;
  while (seed <= mutant_seeds_max && result.outcome == MutantOutcome::missed) {
    std::vector<WorldOptions> worlds;
    for (; seed <= mutant_seeds_max && worlds.size() < seeds_per_search_step; ++seed)
      if (seed != pinned.seed) worlds.push_back(mutated_world(result.mutant, seed));
    const std::uint64_t operations = worlds.size() * pinned.operations;
    if (operations > operations_left) {
      result.outcome = MutantOutcome::search_cut_off;
      return;
    }
    operations_left -= operations;
    for (const WorldResult& world : run(worlds)) record_run(result, world);
  }
}

// Most mutants share their world with others, so each distinct control runs once.
void run_controls(std::vector<MutantResult>& results, const RunWorlds& run, Controls wanted) {
  std::vector<WorldOptions> worlds;
  std::vector<std::pair<MutantResult*, std::size_t>> controls;
  for (MutantResult& result : results) {
    if (result.outcome != MutantOutcome::caught) continue;
    if (wanted == Controls::of_new_seeds && result.seed == result.mutant.world.seed) continue;
    const WorldOptions world = pinned_world(result.mutant.world, result.seed);
    const auto index = static_cast<std::size_t>(std::ranges::find(worlds, world) - worlds.begin());
    if (index == worlds.size()) worlds.push_back(world);
    controls.emplace_back(&result, index);
  }
  const std::vector<WorldResult> ran = run(worlds);
  for (const auto& [result, index] : controls) {
    if (ran.at(index).violations.empty()) continue;
    result->outcome = MutantOutcome::control_failed;
    result->violation = violation_text(ran[index].violations.front());
  }
}

}  // namespace

WorldOptions pinned_world(const PinnedWorld& pinned, std::uint64_t seed) {
  return {.seed = seed,
          .operations = pinned.operations,
          .validators = pinned.validators,
          .scenario = std::string(pinned.scenario)};
}

std::vector<MutantResult> check_mutants(std::span<const Mutant> list, const RunWorlds& run,
                                        std::uint64_t operations_max, Controls wanted,
                                        const std::function<void(const Mutant&)>& on_search) {
  std::vector<WorldOptions> worlds;
  for (const Mutant& mutant : list) {
    ZEF_CHECK(mutant.unit_test.empty());
    worlds.push_back(mutated_world(mutant, mutant.world.seed));
  }
  const std::vector<WorldResult> pinned = run(worlds);
  std::vector<MutantResult> results;
  std::uint64_t operations_left = operations_max;
  for (std::size_t i = 0; i < list.size(); ++i) {
    MutantResult& result = results.emplace_back(MutantResult{.mutant = list[i]});
    record_run(result, pinned.at(i));
    if (result.outcome == MutantOutcome::caught) continue;
    on_search(list[i]);
    search_seeds(result, run, operations_left);
  }
  run_controls(results, run, wanted);
  return results;
}

}  // namespace zef::sim
