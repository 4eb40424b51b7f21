// The scenario "handover": wallets pay and close accounts between the adoption of an epoch and its sweep, while the new
// committee lacks what the old one has just executed. A stranger may leave credits that only one validator can execute.
// In some seeds, the replaced validators stop after the sweep.
//
// Its oracles: honest clients burn nothing but tags and stamps, and after the sweep an honest recipient is told of every
// payment that a quorum has executed. The first needs a quorum of the previous committee to respond in time
// (docs/reference/epoch-rules.md, Limits), so validators here fail but are never slow.
//
// Thread rule: the simulation's thread.
#pragma once

#include "sim/world.h"

namespace zef::sim {

[[nodiscard]] WorldResult run_handover_world(const WorldOptions& options);

}  // namespace zef::sim
