// Changes of shard ownership while workers run: in a failover (failover.cpp), when the recipient completes a
// planned move, and when the source cancels one (docs/internals/storage.md#the-shard-map).
//
// Invariant: an entry changes only by compare-and-set, and only if it has the expected shard owner and shard epoch.
// Each change increments the epoch, closes the open lineage entry and appends the next. The entry alone (owner, epoch,
// nonce) shows the outcome of an ambiguous write, whatever else has changed in its shard group.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <vector>

#include "ledger/anchor/anchor.h"

namespace zef::ledger {

// A change to an entry, conditional on its current owner and epoch.
struct OwnerChange {
  protocol::ShardId shard;
  WorkerId owner;
  std::uint64_t epoch = 0;
  WorkerId next_owner;
  Slot closed_at = 0;  // the current owner's records of this epoch are below this slot of its WAL
  Slot from = 0;       // the next owner's records start at or after this slot of its own WAL
};

struct OwnerChanges {
  std::vector<OwnedShard> made;  // the updated entries
  std::vector<OwnedShard> lost;  // entries that another process changed first, as read
};

// One compare-and-set per group. Errors: unavailable (some changes may have been applied, or still be in flight, so
// read the map), corrupt.
Task<Result<OwnerChanges>> change_owners(Executor& executor, store::ObjectStore& store, Rng& rng,
                                         std::vector<OwnerChange> changes);

// Failover: seals the victim, and assigns each of its shards to the worker that `choose` returns, which must have a
// head; zeros leave the shard unchanged. A victim of zeros selects the unowned shards. Idempotent, and safe to call
// concurrently. Returns the entries that this call changed.
using ChooseOwner = std::function<WorkerId(protocol::ShardId shard)>;
Task<Result<std::vector<OwnedShard>>> fail_over(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                WorkerId sealer, WorkerId victim, ChooseOwner choose);

// Marks the open ranges of these entries as unused, if they have not changed, and drops earlier unused ranges that
// `owners` does not name. No checkpoint shortens the lineage of a blocked shard, so it would otherwise grow with each
// start.
Task<Result<void>> mark_unused(Executor& executor, store::ObjectStore& store, Rng& rng, const Owners& owners,
                               std::vector<OwnedShard> entries);

// The current entries of these shards, in the given order. With `blocked`, those of a damaged group are omitted.
Task<Result<std::vector<OwnedShard>>> read_entries(Executor& executor, store::ObjectStore& store,
                                                   std::vector<protocol::ShardId> shards,
                                                   BlockedShards* blocked = nullptr);

// Closes the open lineage entry at `closed_at` and makes `next_owner` the owner at the next epoch.
void give_entry(ShardEntry& entry, const WorkerId& next_owner, Slot closed_at, Slot from,
                const FixedBytes<EntryNonceTag, 16>& nonce);

}  // namespace zef::ledger
