// Worker start-up and crash recovery: a worker creates its worker head, takes over the shards of earlier workers with its
// name, and replays their WALs (docs/internals/storage.md#the-shard-map). Every restart is such a takeover.
#pragma once

#include <functional>

#include "ledger/map/shard_map.h"
#include "ledger/objects/blocked.h"
#include "ledger/wal/wal.h"

namespace zef::ledger {

struct WorkerIdentity {
  WorkerId id;
  std::string name;  // "w0"
  std::string client_address;
  std::string internal_address;
};

struct TakeoverPlan {
  std::optional<MapSurvey> survey{};  // if empty, begin_worker reads the map
  bool all_shards = false;            // every owner is a predecessor, and every shard is taken, whatever its name
  bool rotates = false;               // the worker's watermark will (A10)
  // Called with each Active predecessor of the survey, after the worker has written its own head. After an error, the
  // worker seals only itself.
  std::function<Task<Result<void>>(WorkerHead)> may_seal{};
  // Called with the shards that were taken, concurrently with the last read of the worker's own head.
  std::function<Task<Result<void>>(const std::vector<OwnedShard>&)> check_taken{};
  // Receives the worker's shards that damage keeps it from taking. Null: any damage is an error.
  BlockedShards* blocked = nullptr;
};

// Creates an Active head, and seals every predecessor: an owner in the map with this worker's name. Then takes, at the
// next epoch, their shards and those assigned to this name whose owner is absent or sealed. A worker that gets none
// waits for moves. Every step is idempotent and safe to interrupt, and any worker can complete it.
// Of two processes with one name, at most one can confirm records afterwards: the other fails here, or its WAL is
// fenced. Errors: unavailable (the store), refused (a process with the same name is starting), fenced (this worker was
// sealed), corrupt (names the object and the damage).
Task<Result<std::vector<OwnedShard>>> begin_worker(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                   WorkerIdentity self, TakeoverPlan plan = {});

// A position in a WAL: after all slots below `slot`, and after that slot's records below `record`.
struct LogPosition {
  Slot slot = 0;
  std::uint32_t record = 0;
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
  static constexpr auto fields = codec::fields<&LogPosition::slot, &LogPosition::record>;
};

// Where a record was read.
struct ReadPosition {
  WorkerId worker;
  Slot slot = 0;
  std::uint32_t index = 0;
  friend bool operator==(const ReadPosition&, const ReadPosition&) = default;
};
using ReplayRecord = std::function<Result<void>(protocol::ShardId shard, const ReadPosition& position, ByteView body)>;

// replay_lineage reads the closed lineage entries of these shards, each WAL once. It delivers each shard's records in
// epoch and WAL order, and returns their number. A missing or damaged slot fails with corrupt, possibly after some
// records were delivered. Its only write replaces a lost SEAL.
struct ReplayOptions {
  BlockedShards* blocked = nullptr;      // these shards are skipped, and damage adds to them instead of failing
  std::map<WorkerId, Slot> open_ends{};  // the open ranges of these workers are read too, up to here
};
Task<Result<std::uint64_t>> replay_lineage(Executor& executor, store::ObjectStore& store,
                                           std::vector<OwnedShard> shards, ReplayRecord replay,
                                           ReplayOptions options = {});

// The first slot of the range that can hold its records. Trimmed slots are skipped only if the range is newer than
// their deletion (A3). `head` is that of the range's worker. Errors: corrupt (the entry is stale, and needs deleted
// slots).
[[nodiscard]] Result<Slot> first_needed_slot(const OwnedShard& owned, const LineageEntry& range,
                                             const WorkerHead& head);

// Seals a drained worker's own WAL and head after its last record is durable, which saves its successor the work. The
// search for a free slot starts at `search_from`: Wal::slots_confirmed(), or 0. Store errors are not retried, because
// the successor can seal instead.
Task<Result<void>> seal_self(store::ObjectStore& store, Rng& rng, WorkerIdentity self, Slot search_from = 0,
                             Executor* executor = nullptr);

}  // namespace zef::ledger
