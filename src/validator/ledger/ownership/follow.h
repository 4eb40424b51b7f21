// Tails a WAL that its worker is still writing. The recipient of a planned move uses it to read the source's records up
// to the hand-over (docs/internals/storage.md#the-shard-map). It reads every slot in order, and verifies the hash chain.
//
// Thread rule: one executor.
#pragma once

#include <map>

#include "ledger/ownership/takeover.h"

namespace zef::ledger {

// Whether a record is the last one of its shard's epoch: a hand-over.
[[nodiscard]] bool ends_epoch(ByteView body);

class LogFollower {
 public:
  // Selects a shard's records of this epoch, starting at `from`.
  struct Wanted {
    std::uint64_t epoch = 0;
    LogPosition from;
  };
  using Shards = std::map<protocol::ShardId, Wanted>;
  // Delivers records from slot `from` on. The executor and the store must outlive the follower.
  LogFollower(Executor& executor, store::ObjectStore& store, WorkerId worker, Slot from, Shards shards,
              ReplayRecord deliver);

  // Reads up to the first slot that is not there yet.
  Task<Result<void>> catch_up() { return read(std::nullopt); }
  // Reads all slots below `end`, which are known to be in the store. It continues to the last slot that the worker has
  // anchored, and compares its hash (A2): a worker that was reverted with its memory may have written other slots.
  Task<Result<void>> read_to(Slot end);
  [[nodiscard]] Slot next() const { return next_; }
  [[nodiscard]] std::uint64_t epoch_of(protocol::ShardId shard) const { return shards_.at(shard).epoch; }

 private:
  // Errors: fenced (the WAL is sealed), corrupt, unavailable, and those of `deliver`.
  Task<Result<void>> read(std::optional<Slot> end);
  Result<void> take(Slot slot, ByteView bytes);

  Executor& executor_;
  store::ObjectStore& store_;
  WorkerId worker_;
  Shards shards_;
  ReplayRecord deliver_;
  Slot next_;
  std::optional<crypto::Hash> previous_;
};

}  // namespace zef::ledger
