// Makes one book of several, so that an account's past stands in few of them. What is said twice is kept once.
//
// Pure; any thread. In steps, so that a worker does other things between them.
#pragma once

#include <vector>

#include "books/book.h"
#include "shard/by_shard.h"

namespace zef::books {

class Compactor {
 public:
  // Oldest first; at least one. With `shards`, takes over only these, of each book its own.
  explicit Compactor(std::vector<BookReader> books, std::vector<shard::ShardSet> shards = {});

  // Takes over some more, a block of a book at most; false: there is nothing left. An error means that the books do not
  // belong together, or are damaged.
  [[nodiscard]] Result<bool> step();
  // So far.
  [[nodiscard]] bool empty() const { return writer_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return writer_.bytes(); }
  [[nodiscard]] WrittenBook finish() && { return std::move(writer_).finish(); }

 private:
  struct Source {
    BookReader book;
    std::optional<shard::ShardSet> wanted;  // nothing: all
    std::optional<AccountSegment> next;
    protocol::ShardId shard;
  };
  // The account that is being written, and how far its past stands in the new book.
  struct Account {
    protocol::Uid uid;
    std::vector<Certified> newest;  // one at most: the next certificate may vouch for it too
    std::optional<protocol::SequenceNumber> executed_end;
    std::optional<std::uint64_t> received_end;
    std::vector<protocol::Hash> evidence;
  };
  [[nodiscard]] Result<void> advance(Source& source);
  [[nodiscard]] Source* next_source();
  [[nodiscard]] Result<void> write(const protocol::NetworkId& network, AccountSegment part);
  [[nodiscard]] bool write_executed(const protocol::NetworkId& network, Certified certified);
  void end_account();

  std::vector<Source> sources_;
  std::optional<Account> account_;
  BookWriter writer_;
  bool begun_ = false;
};

}  // namespace zef::books
