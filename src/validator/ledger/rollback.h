// Compares a whole store with its anchor, without changing either.
//
// Thread rule: that of the store.
#pragma once

#include "ledger/anchor.h"

namespace zef::ledger {

// For a starting process (A7). Refuses a store that looks like an old copy, because serving any shard from it would
// outdate the right store: several objects are stale, or every shard is, or every shard of the workers named `name`.
// A single stale object is left to adoption, which blocks its shards. Errors: refused, and those of the store.
Task<Result<void>> check_not_rolled_back(Executor& executor, store::ObjectStore& store, std::string name = "");

// The same, but one stale object is refused too.
Task<Result<void>> check_nothing_stale(Executor& executor, store::ObjectStore& store);

}  // namespace zef::ledger
