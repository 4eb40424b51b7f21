// Compares a store with its anchor, without changing either.
//
// Thread rule: that of the store.
#pragma once

#include "ledger/anchor/anchor.h"

namespace zef::ledger {

// Whether a confirmed slot is still there. A SEAL in its place means that a sealer found it missing.
// Errors: those of the store.
Task<Result<bool>> holds_segment(store::ObjectStore& store, std::string key);

// Refuses a stale map or a WAL without its last slot (A7). The store may be an old copy, and serving even its current
// shards would outdate the right store. Errors: refused, and those of the store.
Task<Result<void>> check_not_rolled_back(Executor& executor, store::ObjectStore& store);

}  // namespace zef::ledger
