// What reading account history needs: each shard's list of books, and the cache of their blocks
// (docs/internals/storage.md#history-files). Bookkeeper (worker/upkeep/bookkeeper.h) extends it with writing and compaction.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <set>

#include "books/library.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

class BookAccess {
 public:
  // All must outlive it.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    const ledger::WorkerId& self;
    const protocol::NetworkId& network;
    ShardTable& shards;
    std::function<void()> on_suspect{};  // suspects() has grown; may be empty
  };
  BookAccess(Parts parts, std::size_t cache_bytes);

  // The books that may be damaged, which compaction leaves alone until a scrub has cleared them.
  [[nodiscard]] std::set<protocol::Hash>& suspects() { return suspects_; }
  void suspect(const protocol::Hash& book);

  // Loads the shard's book list, unless it is already known.
  Task<Result<void>> find_list(protocol::ShardId shard);
  [[nodiscard]] books::Library& library() { return library_; }
  [[nodiscard]] const books::Library& library() const { return library_; }

 protected:
  Parts parts_;
  books::Library library_;
  std::set<protocol::Hash> suspects_;
};

}  // namespace zef::worker
