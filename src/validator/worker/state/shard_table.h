// The shards that this worker owns, by shard id.
#pragma once

#include <algorithm>
#include <array>
#include <memory>

#include "books/journal.h"
#include "ledger/checkpoints/checkpoint.h"
#include "shard/shard.h"

namespace zef::worker {

// Totals over executed requests.
struct ExecutionTotals {
  std::uint64_t operations = 0;  // requests executed
  protocol::Balance fees = 0;    // this validator's share of what they paid
};
[[nodiscard]] inline ExecutionTotals executed_by(const shard::Shard& shard) {
  return {shard.totals().executed, shard.fee_share()};
}

struct ServedShard {
  shard::Shard shard;
  std::uint64_t epoch = 0;  // the shard epoch in the map, stored in every record
  std::uint64_t work = 0;   // messages handled
  books::Journal journal;   // history since the last checkpoint
  // The books in the newest checkpoint. If `listed_in` is set, the list must first be read from that checkpoint.
  ledger::BookList books;
  std::optional<ledger::CheckpointName> listed_in;
  ExecutionTotals came_with{};   // totals at adoption
  bool worth_saving = false;     // has logged more than fee totals and acknowledgements since its last snapshot
  ledger::ShardEntry adopted{};  // a version of its entry at this epoch, for repairs
  std::vector<shard::TableName> saved_tables{};  // in a checkpoint that the map has named, the newest first
};

class ShardTable {
 public:
  [[nodiscard]] ServedShard* find(protocol::ShardId id) { return shards_[id.value()].get(); }
  [[nodiscard]] const ServedShard* find(protocol::ShardId id) const { return shards_[id.value()].get(); }
  // For use after a suspension: nullptr if the shard has left, even if it has returned at a later epoch.
  [[nodiscard]] ServedShard* find(protocol::ShardId id, std::uint64_t epoch) {
    ServedShard* owned = find(id);
    return owned != nullptr && owned->epoch == epoch ? owned : nullptr;
  }
  ServedShard& add(protocol::ShardId id, ServedShard owned) {
    ZEF_CHECK(!shards_[id.value()]);  // a second copy would replace acknowledged state
    ZEF_CHECK(owned.shard.id() == id);
    ZEF_CHECK(owned.epoch > 0);  // its records carry the epoch, and zero means unowned
    blocked_.erase(id);
    shards_[id.value()] = std::make_unique<ServedShard>(std::move(owned));
    shards_[id.value()]->came_with = executed_by(shards_[id.value()]->shard);
    return *shards_[id.value()];
  }
  // Removes a shard. Its queries are then refused as Moved.
  [[nodiscard]] ServedShard remove(protocol::ShardId id) {
    ZEF_CHECK(shards_[id.value()]);
    ServedShard out = std::move(*shards_[id.value()]);
    shards_[id.value()].reset();
    add_done(done_before_, out);
    return out;
  }
  // Shards that this worker should serve, but cannot.
  [[nodiscard]] ledger::BlockedShards& blocked() { return blocked_; }
  [[nodiscard]] const ledger::BlockedShards& blocked() const { return blocked_; }
  // What this worker has executed, including in shards that have left.
  [[nodiscard]] ExecutionTotals done() const {
    ExecutionTotals done = done_before_;
    for_each([&done](protocol::ShardId, const ServedShard& owned) { add_done(done, owned); });
    return done;
  }
  [[nodiscard]] protocol::Totals totals() const {
    protocol::Totals sum;
    for_each([&sum](protocol::ShardId, const ServedShard& owned) { add_to(sum, owned.shard.totals()); });
    return sum;
  }
  [[nodiscard]] std::size_t size() const {
    return static_cast<std::size_t>(std::ranges::count_if(shards_, [](const auto& shard) { return shard != nullptr; }));
  }
  template <class Self, class Visitor>
  void for_each(this Self& self, Visitor visit) {
    for (std::uint16_t i = 0; i < protocol::shard_count; ++i)
      if (auto* owned = self.find(protocol::ShardId(i))) visit(protocol::ShardId(i), *owned);
  }

 private:
  static void add_done(ExecutionTotals& sum, const ServedShard& owned) {
    const ExecutionTotals now = executed_by(owned.shard);
    sum.operations += now.operations - owned.came_with.operations;
    sum.fees += now.fees - owned.came_with.fees;
  }

  std::array<std::unique_ptr<ServedShard>, protocol::shard_count> shards_;
  ledger::BlockedShards blocked_;
  ExecutionTotals done_before_;  // for shards that have left
};

}  // namespace zef::worker
