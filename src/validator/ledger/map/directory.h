// A cache of the shard map, for routing only: takeover, failover and garbage collection read every shard group
// themselves. It may be stale, so callers request a refresh when a worker responds Moved or fails.
//
// A periodic refresh reads 16 groups and up to `heads_per_refresh` worker heads, so the total cost is not quadratic in the
// workers. Its period doubles up to `idle_period` while there are no changes or requests. Each kind of requested
// refresh runs at most once per `period_min`.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <set>

#include "ledger/map/shard_map.h"

namespace zef::ledger {

class Directory {
 public:
  struct Options {
    Duration period = std::chrono::seconds(10);
    Duration idle_period = std::chrono::minutes(2);
    Duration period_min = std::chrono::milliseconds(200);
    std::size_t heads_per_refresh = 8;  // Active heads, in rotation; the others are always read
  };
  Directory(Executor& executor, store::ObjectStore& store, Options options);

  // Begins refreshing in the background, until destruction.
  void start() { scope_.spawn(run()); }
  // Reads all groups and the heads of all owners.
  void refresh_soon();
  // Reads only the shard's group and its owner's head, because all workers call this at once when one dies.
  void refresh_soon(protocol::ShardId shard);
  // Called after each refresh that changed the map.
  void on_change(std::move_only_function<void()> callback) { on_change_ = std::move(callback); }

  // The Active head of the shard's owner; nullptr if there is none, or before the first refresh.
  [[nodiscard]] const WorkerHead* owner_of(protocol::ShardId shard) const;
  // The shard's entry; nullptr before the first refresh.
  [[nodiscard]] const ShardEntry* entry_of(protocol::ShardId shard) const;
  // What is wrong with the shard group that holds the shard; nullptr if it is intact.
  [[nodiscard]] const std::string* damage_of(protocol::ShardId shard) const;
  [[nodiscard]] const MapSnapshot& snapshot() const { return map_.snapshot(); }
  [[nodiscard]] bool known() const { return !snapshot().entries.empty(); }

 private:
  Task<> run();
  void adopt();
  [[nodiscard]] bool names_sealed_owner() const;

  Executor& executor_;
  Options options_;
  MapReader map_;
  std::vector<const WorkerHead*> owners_;  // by shard; they point into snapshot().workers
  std::move_only_function<void()> on_change_;
  bool all_wanted_ = true;
  std::set<protocol::ShardId> shards_wanted_;
  Event wanted_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::ledger
