// Rules G1 and G2 (docs/internals/storage.md#the-single-process). Freezes two garbage collectors of a short-lived worker at every
// pair of their store requests. Meanwhile a later worker saves a checkpoint and is replaced. One collector resumes, the
// clocks jump by days, and the other resumes. They must delete all garbage and nothing else.
//
// Thread rule: one thread.
#pragma once

#include "sim/world.h"

namespace zef::sim {

// The seed only chooses the ids.
[[nodiscard]] WorldResult run_collectors(std::uint64_t seed);

}  // namespace zef::sim
