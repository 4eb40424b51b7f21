// Brings the past of shards that was saved by earlier releases, as places in logs and archives, into books: a group of
// the map after the other, in the background, while the places are still served from.
//
// The books of a conversion that is not finished are listed in checkpoints like all others, ahead of them and with tiers
// of their own. Whoever takes the shards over meanwhile still has the places, and begins again.
//
// Thread rule: one executor.
#pragma once

#include "ledger/legacy/segment_cache.h"
#include "worker/checkpointer.h"

namespace zef::worker {

class Converter {
 public:
  struct Options {
    Duration pause = std::chrono::seconds(10);  // before a group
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
  // A shard whose past is being converted, and how far that has come.
  struct Shard {
    std::uint64_t epoch = 0;
    std::map<protocol::Uid, History::Counts> all;
    std::map<protocol::Uid, History::Counts> done;
    std::map<protocol::Uid, books::AccountSegment> segments;  // for the next book
  };
  using Shards = std::map<protocol::ShardId, Shard>;

  Task<> run();
  Task<Result<void>> convert(std::size_t group);
  // The next records of all accounts, as far as they stand in a few archives; their bytes, 0: there are none left.
  Task<Result<std::size_t>> read_some(Shards& shards);
  Task<Result<std::size_t>> read_entry(books::AccountSegment& segment, ledger::ReadPosition position,
                                       std::uint32_t effect, std::optional<protocol::SequenceNumber> executed_from);
  Task<Result<void>> write_book(std::size_t group, Shards& shards);
  OwnedShard* find(protocol::ShardId id, const Shard& shard);

  Parts parts_;
  Options options_;
  std::uint64_t converted_ = 0;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
