// Finds damage to a worker's stored state while the worker still has that state in memory, and repairs it
// (docs/internals/storage.md, "Scrubbing and repair").
//
// Thread rule: one executor.
#pragma once

#include <bitset>

#include "ledger/map/directory.h"
#include "tables/reader.h"
#include "worker/upkeep/checkpointer.h"
#include "worker/upkeep/damage_note.h"
#include "worker/upkeep/scrub.h"
#include "worker/upkeep/scrub_schedule.h"

namespace zef::worker {

class Scrubber {
 public:
  // All must outlive it.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    Rng& rng;
    const protocol::Network& network;
    ledger::WorkerId self;
    ShardTable& shards;
    const ledger::Wal& log;
    ledger::Directory& directory;
    Checkpointer& checkpoints;
    tables::TableReader& tables;
    Bookkeeper& books;
    // Claims these shards in the anchor (A4), and returns those that it refuses. The entries outlive the task.
    std::function<Task<Result<ledger::BlockedShards>>(std::span<const ledger::OwnedShard>)> claim;
    // Reads a book from the public bucket, unverified. Empty if it is not there.
    std::function<Task<Result<std::optional<Bytes>>>(protocol::Hash book)> public_copy;
    std::function<void(Error)> on_fenced;
  };
  // Scrubs once in each `period` from now on. `rests`: the worker may live for less than that.
  Scrubber(Parts parts, Duration period, bool rests);

  void scrub_soon();
  void scrub_all_soon();  // with every table and book
  // For every sign that the store has lost writes. Starts a scrub that also looks for every table and book.
  void repair_soon();
  // Whether that scrub has yet to end. Until then, this worker's memory may hold the only copy of any object.
  [[nodiscard]] bool is_repairing() const { return repair_wanted_ || repairing_; }
  // For shards that come back from a cancelled move: a repair has not seen them while they were frozen.
  void repeat_any_repair() {
    if (has_repaired_) repair_soon();
  }
  // Checks the groups in which the directory differs from what this worker serves.
  void compare_with_directory();
  void check_group_soon(std::size_t group);
  void suspect(const tables::TableId& table);  // a read has found a damaged copy
  // Scrubs soon if an earlier owner has noted damage in a shard that has just arrived.
  void check_note_soon();
  // Waits for the work that is pending, including a repair, and starts no more. Another call makes any repair that
  // has become necessary since.
  Task<> finish();
  // Errors: corrupt (a repair has not ended, or has left damage).
  [[nodiscard]] Result<void> outcome() const;

  // Whether it may still be covering the time of the last rest.
  [[nodiscard]] bool resuming() const { return resuming_; }
  // Damage that this worker could not repair; empty if there is none.
  [[nodiscard]] std::string damage() const;

 private:
  using Groups = std::bitset<ledger::group_count>;
  Task<> run();
  Task<> make_passes();
  Task<> check_newest_epoch();
  Task<> read_note();
  Task<> write_note(bool rechecked);
  [[nodiscard]] std::string own_damage() const;
  [[nodiscard]] DamagedObjects damaged_objects() const;
  Task<Result<void>> pass(Groups groups, bool full);
  Task<Result<bool>> repair_group(std::size_t group, std::vector<ledger::OwnedShard>& own);
  Task<Result<void>> save_in_full(std::vector<protocol::ShardId> shards);
  Task<Result<void>> repair_objects(std::vector<ledger::OwnedShard> own);
  Task<Result<void>> repair_missing_tables();
  Task<Result<void>> repair_missing(ScrubReport& report);
  Task<Result<void>> scrub_books(const ScrubReport& report, bool all);
  Task<bool> repair_book(std::string key, ledger::BookName book);
  Task<Result<void>> scrub_tables(bool full, bool all = false);
  Task<Result<void>> scrub_tables_of(protocol::ShardId shard, bool full, bool all);
  [[nodiscard]] shard::Tables tables_of(protocol::ShardId shard) const;
  [[nodiscard]] bool is_due(std::uint64_t random, std::uint64_t cycle, bool all) const;
  [[nodiscard]] std::optional<ledger::ShardGroup> last_good_copy(std::size_t group) const;
  [[nodiscard]] bool still_serves(const ledger::OwnedShard& one) const;

  Parts parts_;
  Duration period_;
  ScrubSchedule schedule_;
  MonotonicTime next_scrub_;
  Groups wanted_groups_;
  bool resuming_ = true;
  bool finishing_ = false;
  bool repair_wanted_ = false;  // no scrub has begun since the last sign of lost writes
  bool repairing_ = false;
  bool has_repaired_ = false;  // or has begun to
  std::string unrepaired_;
  std::string unrepaired_before_;                     // by earlier scrubs: reported until one ends without finding it
  std::map<std::string, std::string> damaged_books_;  // by key
  std::map<tables::TableId, std::string> suspect_tables_;  // with the damage, once a scrub has confirmed it
  bool everything_ = false;                                // in the next scrub
  DamagedObjects book_findings_;                           // damaged_books_, as the note lists them
  DamagedObjects noted_;                                   // of this worker's shards
  bool note_wanted_ = true;
  Event wanted_;
  Event finished_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
