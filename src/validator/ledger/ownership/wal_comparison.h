// Checks that a replay has read the slots that their workers anchored.
//
// Thread rule: that of the store.
#pragma once

#include <map>

#include "base/concurrent.h"
#include "ledger/anchor/anchor.h"

namespace zef::ledger {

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
    std::map<protocol::ShardId, std::uint64_t> shards;  // each with the id of its open range
    bool is_replayed = false;
  };
  static std::vector<Wal> wals_of(std::span<const OwnedShard> shards);
  [[nodiscard]] bool compares_late(std::size_t wal) const;
  Task<Result<bool>> compare(std::size_t wal, Watermark watermark);
  Task<Result<Watermark>> begin(std::size_t wal);
  Task<Result<void>> end(std::size_t wal, Result<Watermark> watermark);

  Executor& executor_;
  store::ObjectStore& store_;
  std::vector<Wal> wals_;
  Concurrent<std::vector<Result<Watermark>>> watermarks_;  // last: its task uses everything above
};

}  // namespace zef::ledger
