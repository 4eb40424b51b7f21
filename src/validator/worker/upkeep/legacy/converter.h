// Converts the history of earlier releases, an index of positions in WALs and archives, into books. It runs in the
// background, one shard group at a time, while the index still serves queries.
//
// Checkpoints list the books of an unfinished conversion first, with separate tiers. A new owner of the shards still
// has the index, and restarts the conversion.
//
// Thread rule: one executor.
#pragma once

#include "ledger/legacy/segment_cache.h"
#include "worker/upkeep/checkpointer.h"

namespace zef::worker {

class Converter {
 public:
  struct Options {
    Duration pause = std::chrono::seconds(10);  // after a converted group, and between passes
    std::size_t book_bytes = 8U << 20;          // of records, for one book
  };
  struct Parts {
    Executor& executor;
    ledger::SegmentCache& segments;
    ShardTable& shards;
    Bookkeeper& books;
    Checkpointer& checkpoints;
  };
  Converter(Parts parts, Options options) : parts_(parts), options_(options) {}

  void start() { scope_.spawn(run()); }
  void stop() { scope_.clear(); }
  [[nodiscard]] std::uint64_t converted() const { return converted_; }  // shards

 private:
  // The progress of one shard's conversion.
  struct Shard {
    std::uint64_t epoch = 0;
    std::map<protocol::Uid, History::Counts> all;
    std::map<protocol::Uid, History::Counts> done;
    std::map<protocol::Uid, books::AccountSegment> segments;  // for the next book
  };
  using Shards = std::map<protocol::ShardId, Shard>;

  Task<> run();
  [[nodiscard]] bool has_work(std::size_t group) const;
  Task<Result<void>> convert(std::size_t group);
  // Reads each account's next records from a few archives. Returns the bytes read, or 0 at the end.
  Task<Result<std::size_t>> read_some(Shards& shards);
  Task<Result<std::size_t>> read_entry(books::AccountSegment& segment, ledger::ReadPosition position,
                                       std::uint32_t effect, std::optional<protocol::SequenceNumber> executed_from);
  Task<Result<void>> write_book(std::size_t group, Shards& shards);

  Parts parts_;
  Options options_;
  std::uint64_t converted_ = 0;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
