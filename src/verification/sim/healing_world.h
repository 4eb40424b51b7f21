// The scenario "healing": wallets pay while some validator is out of their reach, and never return. Each validator has
// a real healer (migration/healer.h). Workers and healers crash, shards move and cool, and the object `healing` gets lost.
// One validator may invent, omit, repeat or drip the entries of its changes. In some seeds, an epoch removes three seats,
// whose validators stop when their healers allow it (H13).
//
// Its oracles: a validator that is level as of T has executed every request that was acknowledged before T (H6); the
// honest validators converge without a client (I3); and afterwards their healers write nothing and list little (H4, H5).
//
// Thread rule: the simulation's thread.
#pragma once

#include "sim/world.h"

namespace zef::sim {

[[nodiscard]] WorldResult run_healing_world(const WorldOptions& options);

}  // namespace zef::sim
