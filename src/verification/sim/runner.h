// Runs seeds in child processes, a few each, so that a failed check in the code under test is reported as a violation
// and all cores are used. A process reuses the memory pages of its previous world.
//
// Thread rule: one thread; forks.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "sim/world.h"

namespace zef::sim {

struct RunOptions {
  WorldOptions world;  // its seed is the first
  std::uint64_t seeds = 1;
  std::size_t jobs = 0;  // at a time; 0: as many as there are cores
  Duration time_max{};   // no seed starts after this time; zero: no limit
};

struct RunSummary {
  std::uint64_t seeds = 0;
  std::uint64_t operations = 0;
  std::uint64_t faults = 0;
  std::uint64_t violations = 0;  // seeds with at least one
  double seconds = 0;            // wall-clock time
  double cpu_seconds = 0;
};

// `on_result` gets every seed's outcome, in the order of the seeds. A seed with a violation was run a second time with
// its trace.
[[nodiscard]] RunSummary run_seeds(const RunOptions& options, const std::function<void(const WorldResult&)>& on_result);

// Runs each world once, `jobs` at a time as in RunOptions, and returns their results in order.
[[nodiscard]] std::vector<WorldResult> run_worlds(std::span<const WorldOptions> worlds, std::size_t jobs);

}  // namespace zef::sim
