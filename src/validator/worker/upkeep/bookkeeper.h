// Writes account history into books, one per saved shard group, and compacts them so that lookups read few files
// (docs/internals/storage.md#history-files).
//
// A checkpoint holds a shard's state and its book list in one object, which one compare-and-set commits to the shard
// map. History and state therefore end at the same record after any crash or takeover. Books contain only durable
// records, so even a book that no checkpoint lists is correct.
//
// Thread rule: one executor.
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "worker/state/book_access.h"

namespace zef::worker {

class Bookkeeper : public BookAccess {
 public:
  struct Options {
    std::size_t compact_from = 8;  // books of one tier
    // Limits the input of a compaction, which is held in memory. Larger inputs are split by shard into several books.
    std::size_t merged_bytes_max = 64U << 20;
    std::size_t memory_bytes = 64U << 20;    // for the block cache
    std::size_t kept_bytes_max = 16U << 20;  // of the newest books, for write_again()
  };
  struct Metrics {
    std::uint64_t written = 0, merged = 0, bytes = 0;
    std::uint64_t parts = 0;  // compactions that were split by shard
  };
  Bookkeeper(Parts parts, Options options);

  // Call before the first book is written.
  void set_validator(protocol::ValidatorIndex validator) { validator_ = validator; }

  // A shard in a checkpoint. All its records below `end` are durable.
  struct Saved {
    protocol::ShardId shard;
    ledger::RecordNumber end = 0;
  };
  // Writes the journals of these shards as one book, and runs any compactions that are due. `next_number` numbers this
  // worker's objects. Returns the book lists for the next checkpoint. A shard without a list left before its journal
  // was read, and must be omitted from that checkpoint.
  Task<Result<ledger::BookLists>> write(std::size_t group, std::vector<Saved> saved, std::uint32_t& next_number);
  // Updates the shard once the shard map refers to the checkpoint with these lists.
  static void published(ServedShard& owned, const Saved& saved, const ledger::BookLists& lists);
  // For a store that has lost its last writes. Writes the group's listed books that are still in memory, except those
  // whose keys are in `stored`, which is sorted.
  Task<Result<void>> write_again(std::size_t group, std::span<const std::string> stored = {});

  // Sets the books that are already published. Others are then compacted only if a list grows too long, because `zef
  // validator catch-up` can skip a compacted book only if it has read the inputs.
  void set_public(std::optional<std::set<protocol::Hash>> books) { public_ = std::move(books); }

  [[nodiscard]] const Metrics& metrics() const { return metrics_; }

 private:
  Task<Result<std::optional<ledger::BookName>>> write_journals(std::size_t group, const std::vector<Saved>& saved,
                                                               ledger::BookLists& lists, std::uint32_t& next_number);
  Task<Result<std::optional<ledger::BookName>>> put(std::size_t group, books::WrittenBook book, std::uint32_t tier,
                                                    std::uint32_t number);
  struct Kept {
    std::size_t group = 0;
    ledger::BookName name;
    store::Content bytes;
  };
  void keep(Kept book);
  // Adjacent books to compact into one, and the shards that list them.
  struct Run {
    ledger::BookList books;
    std::vector<protocol::ShardId> shards;  // ascending
  };
  [[nodiscard]] bool may_compact(std::span<const ledger::BookName> run, std::size_t listed) const;
  [[nodiscard]] std::optional<Run> run_to_compact(const ledger::BookLists& lists) const;
  Task<Result<void>> compact(std::size_t group, Run run, ledger::BookLists& lists, std::uint32_t& next_number);
  Task<Result<std::size_t>> count_fitting(std::size_t group, const Run& run);
  Task<Result<books::BookReader>> open_book(std::size_t group, ledger::BookName name, const Run& run, bool whole);

  Options options_;
  protocol::ValidatorIndex validator_;
  std::optional<std::set<protocol::Hash>> public_;
  std::set<std::pair<protocol::ShardId, protocol::Hash>> too_long_;  // runs too large to compact, by first book
  std::deque<Kept> kept_;                                            // oldest first
  std::size_t kept_bytes_ = 0;
  Metrics metrics_;
};

}  // namespace zef::worker
