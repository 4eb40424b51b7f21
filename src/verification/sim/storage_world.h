// The scenario "storage": one validator with an anchor, a store that loses what it acknowledged (storage_faults.h), and an
// owner who never stops asking for a second vote (rival_voter.h). Workers crash, freeze, move shards and lose their path
// to the store. The seed chooses what the store does:
//
// - nothing wrong, but perhaps `zef store upgrade` runs or the anchor fails for a while: no shard may ever be blocked;
// - it is replaced by an old copy for a while, after which the right one must serve;
// - it is reverted together with the memory of a worker;
// - one fault, which the running workers must repair before they all crash;
// - one fault at any moment, which may also hit the internal anchor;
// - many faults, or faults and rollbacks, with an external anchor.
//
// Where the store has faults, the run ends with votes on rival epochs, while the ballots and `network` are damaged.
//
// Thread rule: one thread per world.
#pragma once

#include "sim/world.h"

namespace zef::sim {

[[nodiscard]] WorldResult run_storage_world(const WorldOptions& options);

}  // namespace zef::sim
