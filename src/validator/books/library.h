// Looks things up in the books of a validator's own store, a block at a time. What was used last stays in memory.
//
// Thread rule: one executor; the rules of ledger/objects/shared_reads.h.
#pragma once

#include "books/history_scan.h"
#include "books/search.h"
#include "ledger/checkpoints/checkpoint.h"
#include "ledger/objects/shared_reads.h"

namespace zef::books {

class Library {
 public:
  // Receives each book of which a read has found a part damaged or missing. May be empty.
  using OnDamage = std::function<void(const protocol::Hash&)>;
  Library(Executor& executor, store::ObjectStore& store, std::size_t bytes_max, OnDamage on_damage = {});

  // find() returns the account segment, or the part of it, that has this request or credit of the account, from any of
  // the group's books. Empty if no book has it. Fails with `unavailable` if it would read more than `blocks_max`
  // blocks. A damaged book is an error only if no other has the entry.
  static constexpr std::size_t blocks_max = 64;
  Task<Result<std::optional<AccountSegment>>> find(std::size_t group, ledger::BookList books, Wanted wanted);

  // read_histories() over these books of the shard. Their bytes have a cache of their own, so that a catch-up does not flush the
  // blocks that wallets use. Adds the store reads to `gets`.
  Task<Result<void>> extend(protocol::ShardId shard, ledger::BookList books, std::span<RequestRun> runs,
                            std::function<Task<>()> yield, std::size_t& gets);

  [[nodiscard]] Task<Result<std::shared_ptr<const Index>>> index(std::size_t group, ledger::BookName book) {
    return indexes_.get({group, book, 0});
  }

  [[nodiscard]] ledger::ReadCounts counts() const {
    const ledger::ReadCounts a = indexes_.counts(), b = blocks_.counts();
    return {.from_memory = a.from_memory + b.from_memory, .read = a.read + b.read};
  }
  // Bytes that were read and unpacked since the last call.
  [[nodiscard]] std::size_t take_read_bytes() { return indexes_.take_read_bytes() + blocks_.take_read_bytes(); }

 private:
  struct BookKey {
    std::size_t group = 0;
    ledger::BookName name;
    std::size_t block = 0;
    friend bool operator<(const BookKey& a, const BookKey& b) {
      return std::tie(a.name.worker, a.name.number, a.block) < std::tie(b.name.worker, b.name.number, b.block);
    }
  };
  struct Block {
    std::vector<AccountSegment> segments;
    std::size_t bytes = 0;
  };
  struct RangeKey {
    BookKey book;
    store::Range range;
    friend bool operator<(const RangeKey& a, const RangeKey& b) {
      return std::tie(a.book.name.worker, a.book.name.number, a.range.from, a.range.length) <
             std::tie(b.book.name.worker, b.book.name.number, b.range.from, b.range.length);
    }
  };
  using Ranges = ledger::SharedReads<RangeKey, Bytes>;
  using Indexes = ledger::SharedReads<BookKey, Index>;
  using Blocks = ledger::SharedReads<BookKey, Block>;

  Task<Result<std::shared_ptr<const Block>>> block_for(BookKey book, const Wanted& wanted);  // null: none can have it
  Task<> get_index(BookKey key);
  Task<Indexes::Shared> read_index(BookKey key);
  Task<Blocks::Shared> read_block(BookKey key);
  Task<Ranges::Shared> read_range(RangeKey key);
  Task<Result<Bytes>> get_range(RangeKey key);

  Executor& executor_;
  store::ObjectStore& store_;
  OnDamage on_damage_;
  Indexes indexes_;
  Blocks blocks_;
  Ranges ranges_;  // not verified yet
};

}  // namespace zef::books
