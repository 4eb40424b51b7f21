// How a worker process begins: it makes its head, takes over whatever earlier workers of its name still own, and
// replays their records (docs/internals/shard-map.md, "Takeover"). A restart is a takeover of one's own predecessors.
#pragma once

#include <functional>

#include "ledger/blocked.h"
#include "ledger/shard_map.h"
#include "ledger/wal.h"

namespace zef::ledger {

struct WorkerIdentity {
  WorkerId id;
  std::string name;  // "w0"
  std::string client_address;
  std::string internal_address;
};

// One shard that this worker owns now: its entry as it stands in the map (owner = this worker, open lineage entry
// last).
struct OwnedShard {
  protocol::ShardId shard;
  ShardEntry entry;
};

// The shard map and the heads of its owners, as a starting worker has read them before its first write. It may be
// arbitrarily old: a group is only replaced in the version that was read, and a Sealed head stays so.
struct Survey {
  std::vector<ShardGroup> groups;  // the intact ones
  std::vector<store::Tag> tags;    // of the groups
  std::vector<WorkerHead> owners;  // with substitutes for damaged heads
  BlockedShards unreadable{};      // the shards of the other groups
};
Task<Result<Survey>> survey_map(Executor& executor, store::ObjectStore& store);

struct TakeoverPlan {
  std::optional<Survey> survey{};  // nothing: begin_worker reads it
  bool all_shards = false;         // every owner is a predecessor, and every shard is taken, whatever its name
  // Called with each Active predecessor of the survey, after the worker's own head is put. On an error the worker seals
  // itself, and no other.
  std::function<Task<Result<void>>(WorkerHead)> may_seal{};
  // Called with the shards that were taken, beside the last read of the worker's own head.
  std::function<Task<Result<void>>(const std::vector<OwnedShard>&)> check_taken{};
  bool anchored = false;  // the store has format 5
  // Receives the worker's shards that damage keeps it from taking. Null: any damage is an error.
  BlockedShards* blocked = nullptr;
};

// Puts the head (Active), seals every predecessor (a worker of this name that the map names as an owner) and takes over
// in the map, at epoch + 1 and with lineage: its shards, and those assigned to this name that nobody owns or somebody
// who was sealed. That may be none: such a worker waits to be given some. Every step is idempotent and may be killed
// anywhere; anybody may finish it. Of two processes of one name, started at any moments, at most one can confirm
// anything from then on: the other ends with refused or fenced here, or its log is fenced. Errors: unavailable (store),
// refused (a process of the same name starts at this moment), fenced (somebody sealed us), corrupt (names the object
// and what is wrong with it).
Task<Result<std::vector<OwnedShard>>> begin_worker(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                   WorkerIdentity self, TakeoverPlan plan = {});

// Where a record was read.
struct ReadPosition {
  WorkerId worker;
  Slot slot = 0;
  std::uint32_t index = 0;
  friend bool operator==(const ReadPosition&, const ReadPosition&) = default;
};
using ReplayRecord = std::function<Result<void>(protocol::ShardId shard, const ReadPosition& position, ByteView body)>;

// Reads the lineage of all these shards (each log once, closed entries only) and hands every shard's records over, in
// the order of its epochs and, within one, of its log. Returns how many. Fails with corrupt, naming the object, on a
// missing or damaged slot; some records may have been handed over by then. Its only write replaces a lost SEAL.
struct ReplayOptions {
  BlockedShards* blocked = nullptr;      // these shards are skipped, and damage adds to them instead of failing
  std::map<WorkerId, Slot> open_ends{};  // the open ranges of these workers are read too, up to here
};
Task<Result<std::uint64_t>> replay_lineage(Executor& executor, store::ObjectStore& store,
                                           std::vector<OwnedShard> shards, ReplayRecord replay,
                                           ReplayOptions options = {});

// The first slot of the range that can hold its records (A3). Errors: corrupt (the entry is stale, and needs slots that
// were deleted).
[[nodiscard]] Result<Slot> first_needed_slot(const OwnedShard& owned, const LineageEntry& range,
                                             const WorkerHead& head);

// Seals one's own log and head after the last record is durable: a drained worker's successor need not. The search for
// the first free slot begins at `search_from`: Wal::slots_confirmed(), or 0. It does not wait, so it gives up
// with `unavailable` at the first trouble that the store lets through; nothing is lost then, the successor seals.
Task<Result<void>> seal_self(store::ObjectStore& store, Rng& rng, WorkerIdentity self, Slot search_from = 0);

}  // namespace zef::ledger
