// Converts the store of any earlier release to today's format (docs/reference/storage-formats.md#converting-a-store). No server includes
// this module's readers of old objects. The upgrade needs neither a key nor the genesis.
//
// Thread rule: one executor.
#pragma once

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "store/object_store.h"

namespace zef::upgrade {

struct UpgradeOptions {
  std::size_t book_bytes = 8U << 20;  // of WAL records, for one book
};

// An outdated store's workers are fenced first. A current store only gets the object `upgraded`, so its workers may
// keep running. After an error or a crash, nothing is lost, and another call continues. An enrolled store must be joined
// with its external anchor. Returns whether the store was outdated.
// Errors: refused (not initialised, or of a later release), fenced (a worker has started meanwhile), corrupt (names the
// object), and those of the store.
Task<Result<bool>> upgrade_store(Executor& executor, store::ObjectStore& store, Rng& rng, UpgradeOptions options = {});

}  // namespace zef::upgrade
