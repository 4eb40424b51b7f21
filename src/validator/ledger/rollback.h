// Compares a whole store with its anchor, without changing either.
//
// Thread rule: that of the store.
#pragma once

#include "ledger/anchor.h"

namespace zef::ledger {

// Refuses a store with any stale object (A7). It may be an old copy, and serving even its current shards would outdate the
// right store. Errors: refused, and those of the store.
Task<Result<void>> check_not_rolled_back(Executor& executor, store::ObjectStore& store);

}  // namespace zef::ledger
