// The scenario "flood": one validator with scaled-down limits and large stored values, a flooder at full speed, and
// bystanders. There are no faults, so each payment and each read of a bystander has a deadline during the flood, and no
// other validator can hide a refusal. The world signs the other votes of each certificate.
//
// Thread rule: one thread per world.
#pragma once

#include "sim/world.h"

namespace zef::sim {

[[nodiscard]] WorldResult run_flood_world(const WorldOptions& options);

}  // namespace zef::sim
