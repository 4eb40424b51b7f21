// When a worker saves its shards: one group of the map after the other, spread over the period, so that a restart or a
// takeover has little of the log to replay, whatever its length (docs/internals/checkpoints.md, "Checkpoints").
// A group in which nothing but fee totals and acknowledgements has changed misses its turn until the log has grown by
// 128 slots: that only keeps more of the log.
//
// The state of one shard is taken in one turn of the event loop, so a turn is held up by the accounts that changed in
// one shard (or, when changes are merged into a new whole state, by all of its accounts). All else is done in small
// parts, a turn each: packing it, and the past of its accounts, of which whole states save only what no piece holds.
// What is saved is exactly what the records up to that moment have made; it is put into the store when they are
// confirmed, then named in the map.
//
// Thread rule: one executor.
#pragma once

#include <array>
#include <bitset>
#include <functional>
#include <map>

#include "base/task.h"
#include "ledger/checkpoint.h"
#include "worker/bookkeeper.h"
#include "worker/legacy/history.h"
#include "worker/shard_table.h"

namespace zef::worker {

class Checkpointer {
 public:
  struct Options {
    Duration every = std::chrono::seconds(30);  // for each group, and at the end; zero: never
    std::uint64_t log_bytes = 256U << 20;       // and sooner when so much was logged
    std::uint64_t log_slots = 0;                // or so many slots, each of which a takeover reads; zero: any number
    std::size_t piece_bytes = 512U << 10;       // of history, packed in one turn
    // By which the log may grow before an unchanged group's place in it is moved on; zero: no save is skipped.
    std::uint64_t skipped_slots_max = 128;
  };
  // All must outlive this. `note_confirmed` brings the histories up to the newest confirmed record; false: this
  // worker has stopped, and they are no longer kept.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    Rng& rng;
    const ledger::WorkerId& self;
    ShardTable& shards;
    ledger::Wal& log;
    std::function<bool()> note_confirmed;
    Bookkeeper* books = nullptr;                                 // without, checkpoints say where records stand
    std::function<void(std::size_t group)> on_unexpected_map{};  // the group is damaged, or names another owner
  };
  struct Metrics {
    std::uint64_t objects = 0, whole_shards = 0, changed_shards = 0, bytes = 0, failures = 0;
    std::uint64_t pieces = 0;  // of history, in objects of their own; their bytes are among `bytes`
    Duration stall_max{};      // the longest that saving held up a turn
  };

  Checkpointer(Parts parts, Options options);

  // This worker begins to serve a shard whose state is what this chain holds (none: the genesis) and changes that the
  // shard knows of. The first part and all others take so many bytes. `listing`: an object after them that only lists
  // its books. A shard of which nothing was said begins with a whole state.
  void loaded(protocol::ShardId shard, std::uint64_t epoch, std::vector<ledger::CheckpointName> objects,
              std::optional<ledger::CheckpointName> listing, std::size_t whole_bytes, std::size_t changes_bytes);
  void note_size(std::size_t group, const ledger::CheckpointName& object, std::size_t bytes) {
    sizes_[group][object] = bytes;
  }
  // After loaded(): the map still needs the log of an earlier owner for this shard, so its next save is not skipped.
  void has_closed_lineage(protocol::ShardId shard);
  // Begins in the background, until stop() or destruction. Not from within a callback of this.
  void start();
  void stop() { scope_.clear(); }
  // Saves what this worker owns of a group, now; of all groups. A save of the same group that is under way goes first.
  Task<Result<void>> save(std::size_t group);
  Task<Result<void>> save_all();  // side by side
  // Until all records that there are now are durable, and the histories know them.
  Task<Result<void>> note_all();
  // No save of the group begins as long as the result lives: what happens to the lists of books of its shards until then
  // is part of the next one.
  Task<Result<std::shared_ptr<void>>> hold_saves(std::size_t group);
  // The next save of this shard is a whole one, whatever has changed.
  void save_whole(protocol::ShardId shard);
  [[nodiscard]] std::uint32_t& next_number() { return next_number_; }  // of this worker's checkpoints and books
  // Saves these groups side by side, unless nothing is saved at all; what fails is only logged.
  Task<> save_some(std::vector<std::size_t> groups);

  [[nodiscard]] const Metrics& metrics() const { return metrics_; }
  // How long ago the group was saved whose turn is longest ago; zero before start().
  [[nodiscard]] Duration oldest_save() const;

 private:
  // What the map names for a shard, and what is known of it.
  struct Chain {
    std::uint64_t epoch = 0;
    std::vector<ledger::CheckpointName> objects;
    std::optional<ledger::CheckpointName> listing;  // after them: a newer object with the list of books
    std::size_t whole_bytes = 0;
    std::size_t changes_bytes = 0;
    bool broken = false;  // changes were taken that never got into the map: the next one must be whole
    bool closed_lineage = false;
  };
  // A shard as it was at one moment.
  struct Taken {
    protocol::ShardId shard;
    std::uint64_t epoch = 0;
    ledger::RecordNumber end = 0;           // all records below are in it
    std::optional<ledger::LogPosition> at;  // where those behind them begin, once they are confirmed
    bool nothing_new = false;               // only its position moves on
    bool whole = false;
    std::vector<protocol::Uid> accounts;
    std::vector<shard::TableName> tables;
    ledger::CheckpointPart part;
    std::size_t unpacked_bytes = 0;  // of the part, which is gone once it is in the object
  };
  // A checkpoint of which nobody knows whether the map names it: if so, its lists of books hold from then on.
  struct InDoubt {
    struct Saved {
      std::uint64_t epoch = 0;
      Bookkeeper::Saved saved;
    };
    ledger::CheckpointName object;
    ledger::BookLists books;
    std::vector<Saved> shards;
  };
  Task<Result<void>> settle_doubt(std::size_t group);
  // While it lives, no other save of the group begins.
  struct Saving;
  Task<> run();
  Task<> save_and_count(std::size_t group);
  Task<> save_unless_failed(std::size_t group, Result<void>& outcome);
  [[nodiscard]] bool owns_any_of(std::size_t group) const;
  [[nodiscard]] bool due() const;
  [[nodiscard]] bool is_changed(std::size_t group) const;
  void drop_sparse_objects(std::size_t group);
  [[nodiscard]] bool may_skip(std::size_t group) const;
  [[nodiscard]] std::size_t next_group();
  Taken take(protocol::ShardId id, OwnedShard& owned, Bytes& state);
  void locate(std::vector<Taken>& all) const;
  Task<> pack_state(std::vector<Taken>& all, Bytes state);
  Task<Result<void>> save_history(Taken& taken);
  OwnedShard* find(const Taken& taken);
  [[nodiscard]] ledger::LogPosition position_of(ledger::RecordNumber end) const;
  Task<Result<std::vector<Taken>>> take_group(std::size_t group);
  Task<Result<void>> publish(std::size_t group, std::vector<Taken> taken, std::optional<ledger::CheckpointName> object,
                             const std::optional<ledger::BookLists>& books);
  Task<Result<std::optional<ledger::BookLists>>> write_books(std::size_t group, const std::vector<Taken>& taken);
  void count_stall(MonotonicTime began);

  Parts parts_;
  Options options_;
  std::map<protocol::ShardId, Chain> chains_;
  std::array<ledger::RecordNumber, ledger::group_count> saved_up_to_{};
  std::array<MonotonicTime, ledger::group_count> saved_at_{};     // or found to be saved already
  std::array<ledger::Slot, ledger::group_count> saved_slots_{};   // confirmed when its last save began
  std::array<std::uint64_t, ledger::group_count> saved_bytes_{};  // logged by then
  std::bitset<ledger::group_count> saving_;                       // groups
  std::array<std::optional<InDoubt>, ledger::group_count> in_doubt_;
  std::array<std::map<ledger::CheckpointName, std::size_t>, ledger::group_count> sizes_;  // unpacked
  Event save_ended_;
  std::uint32_t next_number_ = 0;
  std::size_t next_group_ = 0;
  MonotonicTime last_;
  std::uint64_t last_bytes_ = 0;
  ledger::Slot last_slots_ = 0;
  Metrics metrics_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
