// Checkpoints a worker's shards, which bounds the WAL replay after a restart or takeover. Shard groups are saved in
// rotation, spread over the period (docs/internals/storage.md#checkpoints).
//
// A group with no changes except fee totals and acknowledgements is skipped until the WAL has grown by 128 slots. This
// only retains more WAL, and counts as a save in oldest_save(). Explicit saves are never skipped.
//
// Each shard's snapshot is taken in one iteration of the event loop, so the stall is proportional to its changed
// accounts, or to all of them for a full snapshot. Compression runs in slices. A snapshot
// reflects exactly the records appended before it. It is stored once they are durable, then committed to the shard map.
//
// Thread rule: one executor.
#pragma once

#include <array>
#include <bitset>
#include <functional>
#include <map>

#include "base/task.h"
#include "ledger/anchor/watermark_writer.h"
#include "ledger/checkpoints/checkpoint.h"
#include "worker/state/shard_table.h"
#include "worker/upkeep/bookkeeper.h"
#include "worker/upkeep/new_objects.h"

namespace zef::worker {

class Checkpointer {
 public:
  struct Options {
    Duration every = std::chrono::seconds(30);  // per group; zero also disables the final save
    std::uint64_t log_bytes = 256U << 20;       // WAL growth that triggers an early save
    std::uint64_t log_slots = 0;                // likewise in slots, which a takeover reads; zero: no limit
    // WAL growth after which even an unchanged group is saved. Zero: never skip a save.
    std::uint64_t skipped_slots_max = 128;
    std::size_t journal_bytes_max = 48U << 20;  // of all journals, beyond which a catch-up waits
  };
  // All must outlive this. `note_confirmed` releases the output of the durable records, or returns false if the
  // worker has stopped.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    Rng& rng;
    const ledger::WorkerId& self;
    ShardTable& shards;
    ledger::Wal& log;
    std::function<bool()> note_confirmed;
    Bookkeeper& books;
    std::function<void(std::size_t group)> on_unexpected_map{};  // the group is damaged, or names another owner
    std::function<void()> on_lost_writes{};                      // the store has lost an object that it had confirmed
    ledger::WatermarkWriter* watermark = nullptr;
  };
  struct Metrics {
    std::uint64_t objects = 0, whole_shards = 0, changed_shards = 0, bytes = 0, failures = 0;
    Duration stall_max{};  // longest stall of the event loop
  };

  using Groups = std::bitset<ledger::group_count>;

  // A shard's checkpoint objects, as listed in the shard map.
  struct Chain {
    std::uint64_t epoch = 0;
    std::vector<ledger::CheckpointName> objects;    // empty: the genesis
    std::optional<ledger::CheckpointName> listing;  // a later object that only lists books
    std::size_t whole_bytes = 0;                    // of the full snapshot
    std::size_t changes_bytes = 0;                  // of all incremental ones
    bool broken = false;                            // a snapshot was taken but not committed, so the next must be full
    bool closed_lineage = false;  // an earlier owner's WAL is still needed, so the next save is not skipped
  };

  Checkpointer(Parts parts, Options options);

  // Registers the chain from which an adopted shard was loaded. Otherwise its first save is a full one.
  void loaded(protocol::ShardId shard, Chain chain) { chains_[shard] = std::move(chain); }
  // For a shard that is back at `epoch` after a cancelled move. Its next save still notices the loss of its last one.
  void came_back(protocol::ShardId shard, std::uint64_t epoch);
  void note_size(std::size_t group, const ledger::CheckpointName& object, std::size_t bytes) {
    sizes_[group][object] = bytes;
  }
  // Saves in the background until stop() or destruction. Do not call either from a callback of this class.
  void start();
  // The next save of each group reads the map, even if nothing was logged, because the store may have lost the last one.
  void stop();
  // Saves this worker's shards in the group, after any save of that group that is in progress.
  Task<Result<void>> save(std::size_t group);
  Task<Result<void>> save_all();  // concurrently
  // False from a save's compare-and-set until it has found its objects in the store. The shards must not leave meanwhile.
  [[nodiscard]] bool is_verified(std::size_t group) const { return unverified_[group].shards.empty(); }
  // Errors: unavailable, if one of these groups is not verified.
  [[nodiscard]] Result<void> check_verified(Groups groups = Groups().set()) const;
  // Waits until that check passes, for at most `time_max`.
  Task<> await_verified(Groups groups, Duration time_max);
  // The same for all groups, but no save begins its compare-and-set meanwhile.
  Task<> finish_verifying(Duration time_max);
  // Looks for the objects of saves that were cancelled or have failed. Gives up at the first error.
  Task<> verify_interrupted();
  // Blocks saves of the group while the result exists. The next save includes any changes to its book lists.
  Task<Result<std::shared_ptr<void>>> hold_saves(std::size_t group);
  // Forces a full snapshot in the shard's next save.
  void save_whole(protocol::ShardId shard);
  [[nodiscard]] std::uint32_t& next_number() { return next_number_; }  // of this worker's checkpoints and books
  // Saves these groups concurrently, unless checkpoints are disabled. Failures are only logged.
  Task<> save_some(std::vector<std::size_t> groups);

  // Whether a batch of proofs may add to the journals. A catch-up is faster than any payments, so from half the limit on
  // this also has the largest journals saved ahead of the schedule.
  [[nodiscard]] bool admits_batch();
  [[nodiscard]] bool is_hurried() const { return hurried_.any(); }  // such a save is in progress

  [[nodiscard]] const Metrics& metrics() const { return metrics_; }
  // The age of the oldest checkpoint of any group; zero before start().
  [[nodiscard]] Duration oldest_save() const;

 private:
  // Each concurrent save stalls the event loop and keeps a group in memory.
  static constexpr std::size_t saves_at_a_time = 4;

  // A snapshot of one shard.
  struct Taken {
    protocol::ShardId shard;
    std::uint64_t epoch = 0;
    ledger::RecordNumber end = 0;           // includes all records below this number
    std::optional<ledger::LogPosition> at;  // the WAL position of `end`, once durable
    bool nothing_new = false;               // only the position advances
    bool whole = false;
    std::vector<shard::TableName> tables;
    ledger::CheckpointPart part;
    std::size_t unpacked_bytes = 0;  // of `part`, which is moved into the object
  };
  // A checkpoint whose commit to the shard map has an unknown outcome. If it succeeded, its book lists apply.
  struct InDoubt {
    struct Saved {
      std::uint64_t epoch = 0;
      Bookkeeper::Saved saved;
    };
    ledger::CheckpointName object;
    ledger::BookLists books;
    std::vector<Saved> shards;
  };
  // What the group's last save has written, until it has been found in the store.
  struct Unverified {
    NewObjects objects;
    std::set<protocol::ShardId> shards;  // whose entries may name them
  };
  Task<Result<void>> settle_doubt(std::size_t group);
  Task<Result<bool>> verify(std::size_t group);
  Task<> prepare_repair(std::size_t group, std::set<protocol::ShardId> lost);
  Task<Result<bool>> try_save(std::size_t group);
  Task<Result<void>> check_slots();
  // A guard that blocks other saves of the group.
  struct Saving;
  Task<> run();
  Task<> save_and_count(std::size_t group);
  [[nodiscard]] bool owns_any_of(std::size_t group) const;
  [[nodiscard]] bool due() const;
  Task<> save_early(std::size_t group);
  [[nodiscard]] bool is_changed(std::size_t group) const;
  void drop_sparse_objects(std::size_t group);
  [[nodiscard]] bool may_skip(std::size_t group) const;
  [[nodiscard]] std::size_t next_group();
  Taken take(protocol::ShardId id, ServedShard& owned, Bytes& state);
  void locate(std::vector<Taken>& all) const;
  Task<> pack_state(std::vector<Taken>& all, Bytes state);
  ServedShard* find(const Taken& taken) { return parts_.shards.find(taken.shard, taken.epoch); }
  [[nodiscard]] ledger::LogPosition position_of(ledger::RecordNumber end) const;
  Task<Result<std::vector<Taken>>> take_group(std::size_t group);
  Task<Result<void>> await_anchor(ledger::RecordNumber records);
  Task<Result<bool>> publish(std::size_t group, std::vector<Taken> taken, std::optional<ledger::CheckpointName> object,
                             const ledger::BookLists& books);
  Task<Result<ledger::BookLists>> write_books(std::size_t group, const std::vector<Taken>& taken);
  void count_stall(MonotonicTime began);

  Parts parts_;
  Options options_;
  std::map<protocol::ShardId, Chain> chains_;
  std::array<ledger::RecordNumber, ledger::group_count> saved_up_to_{};
  std::array<MonotonicTime, ledger::group_count> saved_at_{};     // or found to be saved already
  std::array<ledger::Slot, ledger::group_count> saved_slots_{};   // confirmed when its last save began
  std::array<std::uint64_t, ledger::group_count> saved_bytes_{};  // logged by then
  Groups saving_;
  Groups hurried_;  // in save_early()
  std::array<std::optional<InDoubt>, ledger::group_count> in_doubt_;
  std::array<Unverified, ledger::group_count> unverified_;
  std::array<std::map<ledger::CheckpointName, std::size_t>, ledger::group_count> sizes_;  // unpacked
  Event save_ended_;
  Event may_publish_;  // reset during finish_verifying()
  bool is_stopped_ = false;
  std::uint32_t next_number_ = 0;
  std::size_t next_group_ = 0;
  ledger::Slot checked_slots_ = 0;  // see check_slots()
  MonotonicTime last_;
  std::uint64_t last_bytes_ = 0;
  ledger::Slot last_slots_ = 0;
  Metrics metrics_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
