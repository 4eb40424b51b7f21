// The scenario "fleet": one pool of workers with three controllers, and no clients. Events occur one at a time without
// other faults, so each has a deadline: a leader exits, a worker dies or is stopped, a firewall refuses connections.
// Unlike the default world, it checks that the validator recovers quickly and is otherwise undisturbed.
//
// Thread rule: one thread per world.
#pragma once

#include "sim/world.h"

namespace zef::sim {

[[nodiscard]] WorldResult run_fleet_world(const WorldOptions& options);

}  // namespace zef::sim
