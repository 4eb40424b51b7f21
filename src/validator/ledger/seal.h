// Sealing a worker's log: after it, nothing that the worker sends can be confirmed any more (docs/internals/wal.md,
// "Sealing a log"). Thread rule: one executor.
#pragma once

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "ledger/shard_map.h"
#include "store/object_store.h"

namespace zef::ledger {

struct Sealer {
  Executor* executor;  // nothing: the first trouble of the store ends it
  store::ObjectStore& store;
  Rng& rng;
  WorkerId new_owner;
};

// Returns k, the slot of the SEAL: all slots that the victim may ever have acknowledged are below it. Two rescuers find
// the same k; what one has begun, any other finishes. `known` slots are in the store for sure (0 if in doubt).
Task<Result<Slot>> seal_worker(Sealer sealer, WorkerId victim, Slot known = 0);

// The number of slots that the WAL must have now. Writes nothing.
Task<Result<Slot>> measure_log(Sealer reader, WorkerHead head);

// Reads the worker's own head. The SEAL fences only its log; before another write that would harm its successor, a
// worker calls this (docs/internals/wal.md, "Sealed workers that still run"). Errors: fenced (the head is not Active, or is
// gone; the watermark is closed), and those of the store.
Task<Result<void>> check_active(store::ObjectStore& store, WorkerId self);

}  // namespace zef::ledger
