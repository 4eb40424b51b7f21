// A cached copy of the shard map, for finding the worker that serves a shard now. It may be old: whoever is asked
// answers Moved when the shard is not its own, and trouble with a worker is a reason to look again.
//
// Thread rule: one executor. Cost: 16 GETs and up to `heads_per_look` at a refresh every `period`, so that it does not
// grow with the square of the workers; the time doubles up to `idle_period` while nothing changes and nobody asks. 16
// and one for each worker at a refresh that was asked for by refresh_soon(). At a refresh for a shard, its group and
// its owner's head. At most one of each kind every `period_min`.
#pragma once

#include <functional>
#include <set>

#include "ledger/shard_map.h"

namespace zef::ledger {

class Directory {
 public:
  struct Options {
    Duration period = std::chrono::seconds(10);
    Duration idle_period = std::chrono::minutes(2);
    Duration period_min = std::chrono::milliseconds(200);
    std::size_t heads_per_look = 8;  // of Active workers, in turns; others' are always read
  };
  Directory(Executor& executor, store::ObjectStore& store, Options options);

  // Begins refreshing in the background, until destruction.
  void start() { scope_.spawn(run()); }
  // Reads all groups and the heads of all owners.
  void refresh_soon();
  // Reads what routes this shard, and no more: when a worker dies, all others ask at once.
  void refresh_soon(protocol::ShardId shard);
  // Called after each refresh that brought another map than before.
  void on_change(std::move_only_function<void()> callback) { on_change_ = std::move(callback); }

  // The Active head of the shard's owner; nullptr while nobody owns it or before the first refresh.
  [[nodiscard]] const WorkerHead* owner_of(protocol::ShardId shard) const;
  // The map's entry, whoever owns it; nullptr before the first refresh.
  [[nodiscard]] const ShardEntry* entry_of(protocol::ShardId shard) const;
  // What is wrong with the shard's group of the map; nullptr if it is intact.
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
  std::vector<int> worker_of_shard_;  // index into snapshot().workers, -1 for none
  std::move_only_function<void()> on_change_;
  bool all_wanted_ = true;
  std::set<protocol::ShardId> shards_wanted_;
  Event wanted_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::ledger
