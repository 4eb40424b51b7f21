// Deletes what nobody needs any more: slots of logs that no lineage covers (what must stay of them and is in no book
// goes into archives first), checkpoints that the map does not name, and books that none of those lists
// (docs/internals/checkpoints.md, "Garbage collection"). Raises the store's format when every worker reads the next one (ledger/formats.h).
//
// Nothing is deleted before it has been garbage for a grace period by this process' monotonic clock: readers that have
// read the map a moment ago still find everything. No rule depends on that period otherwise. A process that lives for
// less than that keeps its sightings in the store instead, in wall time (ledger/garbage_notes.h).
//
// Thread rule: one executor, one pass at a time.
#pragma once

#include <array>
#include <bitset>
#include <deque>
#include <map>
#include <set>

#include "ledger/garbage_notes.h"
#include "ledger/legacy/archive.h"
#include "ledger/objects.h"
#include "ledger/shard_map.h"

namespace zef::ledger {

// Deletes the objects, many at a time, and counts those that went.
Task<Result<void>> delete_all(Executor& executor, store::ObjectStore& store, const std::vector<std::string>& keys,
                              std::uint64_t& count);

class GarbageCollector {
 public:
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    Rng& rng;
    WorkerId self;
    KeepRecord keep;
  };
  struct Metrics {
    std::uint64_t archives = 0;                           // made
    std::uint64_t slots = 0, checkpoints = 0, books = 0;  // deleted
    std::uint64_t book_bytes = 0;  // at this moment, in all books of the groups that this worker looks after
  };
  GarbageCollector(Parts parts, Duration grace) : parts_(std::move(parts)), grace_(grace) {}

  // One pass over our own log (`confirmed` slots are in the store), the checkpoints of the groups whose first shard is
  // ours, and, if the first shard of all is ours, the logs of sealed workers. Anything may be killed anywhere; a later
  // pass goes on. fenced: our head is not Active any more.
  Task<Result<void>> collect(Slot confirmed);

  // The same for a short-lived worker that owns all shards (rules G1 to G3), unless the last pass of any such worker was
  // less than `since_last` ago. Also deletes what killed store probes have left. Returns whether a pass ran.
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
  Task<Result<bool>> needs_archives(WorkerId worker);
  Task<Result<void>> look_at_formats();
  struct Named;   // of a group: checkpoints or books
  struct Swept {  // a group, when its checkpoints and books were last listed
    store::Tag tag;
    bool clean = false;  // nothing was left that no map or list names
    std::uint64_t book_bytes = 0;
  };
  Task<Result<void>> delete_checkpoints(const ShardGroup& group, Swept& swept);
  Task<Result<void>> delete_unnamed(std::string prefix, const Named& named, std::uint64_t& count, bool& clean);
  Task<Result<void>> delete_probes();
  Slot old_enough(const WorkerId& worker, Slot garbage_end);
  bool old_enough(const std::string& key);

  Parts parts_;
  Duration grace_;
  // Our map of one moment.
  std::vector<Versioned<ShardGroup>> groups_{group_count};
  std::bitset<group_count> unreliable_;  // damaged, or older than the anchor
  std::array<Swept, group_count> swept_;
  std::map<WorkerId, Slot> needed_from_;  // lowest slot that any lineage covers
  bool all_logs_ = false;                 // the first shard of all was ours in the last pass
  std::map<WorkerId, std::deque<std::pair<MonotonicTime, Slot>>> garbage_since_;
  std::map<std::string, MonotonicTime> unnamed_since_;
  std::set<WorkerId> finished_;     // sealed logs of which only the SEAL is left
  std::optional<Sightings> noted_;  // during a pass with notes, in the place of the two maps above
  bool logs_left_ = false;          // that pass did not reach all sealed logs
  bool has_books_ = false;
  bool format_raised_ = false;
  std::optional<MonotonicTime> all_read_it_since_;
  Metrics metrics_;
};

}  // namespace zef::ledger
