// Writes the past of accounts into books, one for each group of the map that is saved, and merges them, so that few are
// to be looked at (docs/internals/history-files.md).
//
// A checkpoint lists the books of a shard in the same object as its state, and the map names that object by one
// compare-and-set: what a list tells ends where the state does, whoever dies and whoever takes over. All books are made
// of durable records only, so they all say the truth, also those that no checkpoint came to list.
//
// Thread rule: one executor.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <vector>

#include "books/library.h"
#include "ledger/formats.h"
#include "worker/shard_table.h"

namespace zef::worker {

class Bookkeeper {
 public:
  struct Options {
    std::size_t compact_from = 8;  // books of one tier
    // Of the books that are merged, as they are in memory at that time. Longer ones are merged for a part of their shards
    // at a time: these have a book of their own then.
    std::size_t merged_bytes_max = 64U << 20;
    std::size_t memory_bytes = 64U << 20;  // for blocks that were looked up
  };
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    const ledger::WorkerId& self;
    const protocol::NetworkId& network;
    ShardTable& shards;
  };
  struct Metrics {
    std::uint64_t written = 0, merged = 0, bytes = 0;
    std::uint64_t parts = 0;  // of the merged ones, those for a part of the shards
  };
  Bookkeeper(Parts parts, Options options);

  // False: the store's format is an older one, and checkpoints say where records stand.
  [[nodiscard]] bool writes_books() const { return format_ >= ledger::StoreFormat::books; }
  // False: some worker may not read what epochs need (docs/reference/epoch-rules.md).
  [[nodiscard]] bool writes_epochs() const { return format_ >= ledger::StoreFormat::epochs; }
  [[nodiscard]] ledger::StoreFormat format() const { return format_; }
  // Lets the shard log the records that the store's format allows.
  void allow_records(shard::Shard& shard) const {
    if (writes_epochs()) shard.keep_signatures();
    if (format_ >= ledger::StoreFormat::revised_rules) shard.allow_revised_rules();
  }
  // At the start, before this worker owns anything.
  Task<Result<void>> declare_format(protocol::ValidatorIndex validator);
  // Before shards are taken over, and now and then: who saves in an older format than others goes on with theirs.
  Task<Result<void>> look_at_format();

  // A shard that is saved: all its records below `end` are durable.
  struct Saved {
    protocol::ShardId shard;
    ledger::RecordNumber end = 0;
  };
  // Writes a book of what the journals of these shards have, and merges where it is time. `next_number`: of this
  // worker's objects. Returns the lists for the next checkpoint, which nothing refers to yet: only shards that have one
  // may be in it, as the others have left before their journals were read.
  Task<Result<ledger::BookLists>> write(std::size_t group, std::vector<Saved> saved, std::uint32_t& next_number);
  // The map names the checkpoint with these lists for this shard.
  static void published(OwnedShard& owned, const Saved& saved, const ledger::BookLists& lists);

  // What earlier releases saved in another way (worker/legacy/converter.h): such books stand before all others in a list, and
  // merge among themselves only. Nothing if there are no account segments; they need no order.
  static constexpr std::uint32_t converted_tier = 1000;
  [[nodiscard]] static bool is_converted(const ledger::BookName& book) { return book.tier >= converted_tier; }
  Task<Result<std::optional<ledger::BookName>>> write_converted(std::size_t group,
                                                                std::vector<books::AccountSegment> segments,
                                                                std::uint32_t& next_number);

  // Of a validator that publishes: books that are public. From then on others are merged only when a list grows too long:
  // `zef books follow` need not read a merged book if it has read those that it was made of.
  void set_public(std::optional<std::set<protocol::Hash>> books) { public_ = std::move(books); }

  // Reads which books a shard has, where that is not known yet.
  Task<Result<void>> find_list(protocol::ShardId shard);
  [[nodiscard]] books::Library& library() { return library_; }
  [[nodiscard]] const books::Library& library() const { return library_; }
  [[nodiscard]] const Metrics& metrics() const { return metrics_; }

 private:
  Task<Result<std::optional<ledger::BookName>>> write_journals(std::size_t group, const std::vector<Saved>& saved,
                                                               ledger::BookLists& lists, std::uint32_t& next_number);
  [[nodiscard]] books::BookWriter writer_for(std::size_t group, std::uint32_t tier) const;
  Task<Result<std::optional<ledger::BookName>>> put(std::size_t group, books::WrittenBook book, std::uint32_t tier,
                                                    std::uint32_t number);
  // Neighbours in a list, which are to become one book, and the shards that have them.
  struct Run {
    ledger::BookList books;
    std::vector<protocol::ShardId> shards;  // ascending
  };
  [[nodiscard]] bool may_compact(std::span<const ledger::BookName> run, std::size_t listed) const;
  [[nodiscard]] std::optional<Run> run_to_compact(const ledger::BookLists& lists) const;
  Task<Result<void>> compact(std::size_t group, Run run, ledger::BookLists& lists, std::uint32_t& next_number);
  Task<Result<std::size_t>> count_fitting(std::size_t group, const Run& run);
  Task<Result<books::BookReader>> open_book(std::size_t group, ledger::BookName name, const Run& run, bool whole);

  Parts parts_;
  Options options_;
  protocol::ValidatorIndex validator_;
  ledger::StoreFormat format_ = ledger::StoreFormat::places;
  books::Library library_;
  std::optional<std::set<protocol::Hash>> public_;
  std::set<std::pair<protocol::ShardId, protocol::Hash>> too_long_;  // runs, by their first book: they stay as they are
  Metrics metrics_;
};

}  // namespace zef::worker
