// Compares a shard group's books with its account states, before the upgrade gives up the history indexes.
//
// Thread rule: one executor.
#pragma once

#include "upgrade/old_checkpoints.h"

namespace zef::upgrade {

// Reads each chain's books from the store. They must hold every request and every credit that its state counts, without
// a gap. Errors: corrupt (names the account or the object), and those of the store.
Task<Result<void>> check_history(store::ObjectStore& store, std::size_t group, const OldChains& chains);

}  // namespace zef::upgrade
