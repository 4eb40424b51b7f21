// Garbage collection (docs/internals/storage.md#checkpoints). Deletes WAL slots that no lineage covers, checkpoints that the
// map does not refer to, and books and tables that no current checkpoint lists.
//
// Slots are deleted in whole blocks of 64. A sealed WAL also loses its final partial block, and the slots beyond its
// SEAL, which can never be confirmed.
//
// An object must have been garbage for a grace period on this process's monotonic clock, so that readers of a recent
// map still find it. No other rule depends on that period. Short-lived workers record their sightings in the store
// instead, in wall time (ledger/checkpoints/garbage_notes.h).
//
// Thread rule: one executor, one pass at a time.
#pragma once

#include <array>
#include <bitset>
#include <deque>
#include <map>
#include <set>

#include "ledger/checkpoints/garbage_notes.h"
#include "ledger/map/shard_map.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {

// Deletes the objects in parallel, and adds the number deleted to `count`.
Task<Result<void>> delete_all(Executor& executor, store::ObjectStore& store, const std::vector<std::string>& keys,
                              std::uint64_t& count);

class GarbageCollector {
 public:
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    Rng& rng;
    WorkerId self;
    // Lists the tables that have permanently become garbage; each need be listed only once. Optional.
    std::function<Task<Result<std::vector<std::string>>>()> find_replaced_tables{};
  };
  struct Metrics {
    std::uint64_t slots = 0, checkpoints = 0, books = 0, tables = 0;  // deleted objects
    std::uint64_t book_bytes = 0;  // current size of the books in the groups that this worker collects
  };
  GarbageCollector(Parts parts, Duration grace) : parts_(std::move(parts)), grace_(grace) {}

  // One pass over this worker's WAL (`confirmed` slots are stored), and the checkpoints of each group whose first shard
  // it owns. The owner of shard 0 also collects sealed WALs. Safe to interrupt: a later pass resumes. Errors: fenced
  // (this worker's head is no longer Active).
  Task<Result<void>> collect(Slot confirmed);

  // One pass for a short-lived worker that owns all shards, with the sightings in the store (rules G1 and G2 in
  // docs/internals/storage.md#the-single-process). It is skipped if any such worker ran a pass less than `since_last` ago. Also
  // deletes the objects of interrupted store probes. Returns whether a pass ran.
  Task<Result<bool>> collect_with_notes(Slot confirmed, Duration since_last);

  [[nodiscard]] const Metrics& metrics() const { return metrics_; }

 private:
  struct SealedLog {
    WorkerId worker;
    Slot end = 0;
  };
  Task<Result<void>> read_view();
  Task<Result<std::vector<SealedLog>>> sealed_logs();
  Task<Result<void>> trim(WorkerId worker, Slot garbage_end, std::optional<Slot> sealed_at);
  Task<Result<void>> delete_slots(WorkerId worker, Slot end, bool sealed);
  struct Named;   // of a group: checkpoints or books
  struct Swept {  // a group, when its checkpoints and books were last listed
    store::Tag tag;
    bool clean = false;  // no unreferenced object remained
    std::uint64_t book_bytes = 0;
  };
  Task<Result<void>> delete_checkpoints(const ShardGroup& group, Swept& swept);
  Task<Result<void>> delete_unnamed(std::string prefix, const Named& named, std::uint64_t& count, bool& clean);
  Task<Result<void>> delete_tables();
  Task<Result<void>> delete_probes();
  Slot old_enough(const WorkerId& worker, Slot garbage_end);
  bool old_enough(const std::string& key);

  Parts parts_;
  Duration grace_;
  // The map as last read.
  std::vector<Versioned<ShardGroup>> groups_{group_count};
  std::bitset<group_count> unreliable_;  // damaged, or older than the anchor
  std::array<Swept, group_count> swept_;
  std::map<WorkerId, Slot> needed_from_;  // lowest slot that any lineage covers
  bool all_logs_ = false;                 // this worker owned shard 0 in the last pass
  std::map<WorkerId, std::deque<std::pair<MonotonicTime, Slot>>> garbage_since_;
  std::map<std::string, MonotonicTime> unnamed_since_;
  std::set<std::string> replaced_tables_;
  std::set<WorkerId> finished_;             // sealed WALs of which only the SEAL is left
  std::optional<GarbageCandidates> noted_;  // replaces the two maps above during a pass with notes
  bool logs_left_ = false;                  // that pass did not reach all sealed WALs
  Metrics metrics_;
};

}  // namespace zef::ledger
