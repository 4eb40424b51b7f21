// A footprint is what a worker has certainly left in its store. A process that outlives the worker keeps it, and so
// detects a store that was emptied or rolled back (docs/internals/storage.md, "Waking").
//
// Thread rule: that of the store.
#pragma once

#include <map>

#include "ledger/ownership/takeover.h"

namespace zef::ledger {

struct Footprint {
  WorkerId worker;
  Slot slots = 0;                                     // confirmed
  std::map<protocol::ShardId, std::uint64_t> epochs;  // at which it took its shards, at its start
};

// Checks that the worker's head exists and that its WAL reaches the confirmed slots. Returns its `trim`.
// Errors: refused (the store has lost them), and those of the store.
Task<Result<Slot>> check_wal_reaches(Executor& executor, store::ObjectStore& store, const Footprint& footprint);

// Checks that the entry's lineage includes the worker's WAL from `trim` or later, or starts after that worker.
// Errors: refused.
[[nodiscard]] Result<void> check_entry_follows(const Footprint& footprint, protocol::ShardId shard,
                                               const ShardEntry& entry, Slot trim = 0);

// Whether the anchor knows all of the footprint. Adoption then finds what the two checks above find, and blocks only
// the affected shards.
Task<bool> anchor_covers(Executor& executor, store::ObjectStore& store, const Footprint& footprint);

}  // namespace zef::ledger
