// Changes of shard ownership while workers run: in a failover (ledger/failover.h), when the recipient completes a
// planned move, and when the source cancels one (docs/internals/shard-map.md).
//
// Invariant: an entry changes only by compare-and-set, and only if it has the expected owner and epoch. Each change
// increments the epoch, closes the open lineage entry and appends the next. The entry alone (owner, epoch, nonce) shows
// the outcome of an ambiguous write, whatever else has changed in its group.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "ledger/takeover.h"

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

// Seals the victim and gives every shard that the map says is its own to the worker that `choose` names, which must
// have a head; zeros: that one is left as it is. A victim of zeros: the shards that nobody owns. Idempotent; any number
// of rescuers at once do no harm. Returns what this call changed.
using ChooseOwner = std::function<WorkerId(protocol::ShardId shard)>;
Task<Result<std::vector<OwnedShard>>> fail_over(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                WorkerId sealer, WorkerId victim, ChooseOwner choose);

// The current entries of these shards, in the given order. With `blocked`, those of a damaged group are omitted.
Task<Result<std::vector<OwnedShard>>> read_entries(Executor& executor, store::ObjectStore& store,
                                                   std::vector<protocol::ShardId> shards,
                                                   BlockedShards* blocked = nullptr);

// The ids of all workers, past and present, since heads are never deleted. Costs about one LIST per live worker, and
// one per few hundred others.
Task<Result<std::vector<WorkerId>>> list_workers(store::ObjectStore& store);

// The heads of all Active workers, including those without shards. Too costly to call every second. Skips the workers
// in `sealed` and `alive`, and adds to `sealed` those that are no longer Active.
Task<Result<std::vector<WorkerHead>>> active_workers(Executor& executor, store::ObjectStore& store,
                                                     std::set<WorkerId>& sealed, std::set<WorkerId> alive = {});
// The same, of these workers only. One whose head cannot be read is left out.
Task<std::vector<WorkerHead>> active_among(Executor& executor, store::ObjectStore& store, std::vector<WorkerId> workers,
                                           std::set<WorkerId>& sealed, std::set<WorkerId> alive);

// Closes the open lineage entry at `closed_at` and makes `next_owner` the owner at one epoch more.
void give_entry(ShardEntry& entry, const WorkerId& next_owner, Slot closed_at, Slot from,
                const FixedBytes<EntryNonceTag, 16>& nonce);

}  // namespace zef::ledger
