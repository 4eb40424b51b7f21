// Checks that the simulation detects mutants. A mutant is caught if a seed causes the violation that the list names,
// and, where `Controls` asks for that, the same seed causes no violation without the mutant.
//
// Pure: the caller runs the worlds.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "sim/mutants.h"
#include "sim/world.h"

namespace zef::sim {

// A mutant that its pinned seed misses is searched for in the seeds from 1 to this one.
inline constexpr std::uint64_t mutant_seeds_max = 400;
// The operations that all searches of an ordinary check may simulate together: those of 100 short worlds.
inline constexpr std::uint64_t search_operations_max = 100 * PinnedWorld{}.operations;

struct MutantResult {
  enum class Outcome {
    caught,
    missed,          // no seed causes the expected violation
    search_cut_off,  // the pinned seed missed, and the searches reached their limit
    control_failed,  // the seed has a violation without the mutant too
  };
  Mutant mutant;
  Outcome outcome = Outcome::missed;
  std::uint64_t seed = 0;  // the seed that caused the expected violation; 0 if missed
  std::string violation;   // the expected one, the control's, or for a miss the first of another kind
};

// The world with that seed, without a mutant.
[[nodiscard]] WorldOptions pinned_world(const PinnedWorld& pinned, std::uint64_t seed);

// Returns one result for each world, in their order.
using RunWorlds = std::function<std::vector<WorldResult>(std::span<const WorldOptions>)>;

// Which seeds also run without their mutant.
enum class Controls { of_all_seeds, of_new_seeds };

// Returns one result for each mutant, in their order. No mutant may name a unit test. Calls `on_search` before it searches
// for a mutant. All searches together simulate at most `operations_max` operations.
[[nodiscard]] std::vector<MutantResult> check_mutants(std::span<const Mutant> list, const RunWorlds& run,
                                                      std::uint64_t operations_max, Controls wanted,
                                                      const std::function<void(const Mutant&)>& on_search);

}  // namespace zef::sim
