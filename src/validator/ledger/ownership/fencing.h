// Fencing. Sealing a worker's WAL ensures that none of its further writes can be confirmed (docs/internals/storage.md#the-write-ahead-log).
// Thread rule: one executor.
#pragma once

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "ledger/anchor/watermark.h"
#include "ledger/map/shard_map.h"
#include "store/object_store.h"

namespace zef::ledger {

struct Sealer {
  Executor* executor;  // null: store errors are not retried
  store::ObjectStore& store;
  Rng& rng;
  WorkerId id;
  Executor* parallel = executor;  // null: the objects of a watermark are read in turn
};

// Returns the slot of the SEAL. Every slot that the victim may have acknowledged is below it. Concurrent sealers find
// the same slot, and any sealer completes an interrupted attempt. `known` slots are certain to be stored.
Task<Result<Slot>> seal_worker(Sealer sealer, WorkerId victim, Slot known = 0);

// The number of slots that the WAL must have now. Writes nothing.
Task<Result<Slot>> measure_log(Sealer reader, WorkerHead head);

// Reads the worker's own head. The SEAL fences only the WAL, so a worker calls this before any other write that could
// harm its successor (docs/internals/storage.md#the-write-ahead-log). Errors: fenced (the head is missing or not Active, or the watermark is
// closed), and those of the store. `known` saves requests if the watermark rotates.
Task<Result<void>> check_active(store::ObjectStore& store, WorkerId self, Executor* executor = nullptr,
                                StoredWatermark known = {});

}  // namespace zef::ledger
