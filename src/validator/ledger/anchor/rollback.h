// Compares a store with its anchor, without changing either.
//
// Thread rule: that of the store.
#pragma once

#include "base/concurrent.h"
#include "ledger/anchor/anchor.h"

namespace zef::ledger {

// Whether a confirmed slot is still there. A SEAL in its place means that a sealer found it missing.
// Errors: those of the store.
Task<Result<bool>> holds_segment(store::ObjectStore& store, std::string key);

// Refuses a stale map or a WAL without its last slot (A7). The store may be an old copy, and serving even its current
// shards would outdate the right store. Errors: refused, and those of the store.
Task<Result<void>> check_not_rolled_back(Executor& executor, store::ObjectStore& store);

// Compares the WALs of closed ranges with their watermarks (A2). A worker that was reverted with its memory writes
// other slots than it has anchored. An empty range counts too, because its checkpoint may hold such slots.
class WalComparison {
 public:
  // Starts reading. The executor and the store outlive it.
  WalComparison(Executor& executor, store::ObjectStore& store, std::span<const OwnedShard> shards);
  // Blocks the shards of each WAL that differs. Call it after the replay: until then, a revert can still replace
  // the slots that the replay reads. Errors: those of the store.
  Task<Result<void>> finish(BlockedShards& blocked);

 private:
  struct Wal {
    WorkerId worker;
    std::vector<protocol::ShardId> shards;
    bool is_replayed = false;
  };
  static std::vector<Wal> wals_of(std::span<const OwnedShard> shards);
  [[nodiscard]] bool compares_late(std::size_t wal) const;
  Task<Result<void>> compare(std::size_t wal, Watermark watermark);
  Task<Result<Watermark>> begin(std::size_t wal);
  Task<Result<void>> end(std::size_t wal, Result<Watermark> watermark);

  Executor& executor_;
  store::ObjectStore& store_;
  std::vector<Wal> wals_;
  Concurrent<std::vector<Result<Watermark>>> watermarks_;  // last: its task uses everything above
};

}  // namespace zef::ledger
