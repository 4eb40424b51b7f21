// Copies books and public tables into the public buckets, then lists them in the next public head (books/public_files.h,
// docs/operate/auditing.md). Workers publish concurrently: each replaces the book sets of its own shards, and one that
// loses the race for a head builds on the winner's.
//
// Safe to interrupt: every file is written and read back before a head refers to it. It shares a worker's event loop
// with payments, so it yields often. Small files are copied in parallel.
//
// Thread rule: one executor. One call at a time.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "base/executor.h"
#include "base/task.h"
#include "books/last_head.h"
#include "books/public_files.h"
#include "books/table.h"
#include "store/object_store.h"

namespace zef::books {

class Publisher {
 public:
  struct Parts {
    Executor& executor;
    // Must retry and resolve ambiguous writes (store/retrying_store.h).
    store::ObjectStore& certified;
    store::ObjectStore& states;
    const protocol::Network& network;
    protocol::ValidatorIndex validator;
    const crypto::Signer& key;
    store::ObjectStore* own = nullptr;  // the private store, which remembers the last head (books/last_head.h)
  };
  explicit Publisher(Parts parts) : parts_(parts) {}

  // The number of the newest public head, 0: there is none. This is what BookSet::seen must be: ask after the shards were
  // taken over and the book set before was made, and before the state of the new one is taken.
  Task<Result<std::uint64_t>> newest();

  // The catalogs in that head, by group; an empty one if no worker has published the group.
  using Catalogs = std::map<std::size_t, Catalog>;
  Task<Result<Catalogs>> catalogs_of(std::set<std::size_t> groups);
  // Those of the tables that the bucket does not hold.
  Task<Result<std::set<protocol::Hash>>> missing_tables(std::set<protocol::Hash> tables);
  // Updates what needs no new head: the epochs, and a `head` that an interrupted publication left behind.
  Task<Result<void>> refresh();

  struct Part {
    std::size_t group = 0;  // of the shard map
    BookSet book_set;       // `book_set.table` is filled in
    std::optional<WrittenTable> table = {};
  };
  // Reads a book from the private store.
  using ReadBook = std::function<Task<Result<store::Content>>(PublicBook)>;
  struct Published {
    std::uint64_t head = 0;               // the newest one, which has all of it
    std::vector<protocol::ShardId> late;  // left alone: a different book set with at least the same `seen` was public
  };
  Task<Result<Published>> publish(std::vector<Part> parts, ReadBook read);

 private:
  struct Newest {
    Head head;
    protocol::Hash hash;  // of its object
    store::Content bytes;
  };
  Task<Result<void>> copy(store::ObjectStore& store, std::string key, store::Content bytes);
  Task<Result<bool>> is_same(store::ObjectStore& store, std::string key, store::Content bytes);
  Task<Result<void>> copy_epochs();
  Task<Result<void>> copy_epoch(std::size_t index);
  Task<Result<void>> copy_book(PublicBook book, const ReadBook& read);
  Task<Result<void>> copy_table(WrittenTable& table);
  Task<Result<void>> copy_files(std::vector<Part>& parts, const ReadBook& read);
  Task<Result<bool>> has_table(protocol::Hash table);
  void remember(const protocol::Hash& hash, const Catalog& catalog);
  Task<Result<Catalog>> catalog_of(std::size_t group);
  Task<Result<void>> write_catalog(const Catalog& catalog, Head& next);
  [[nodiscard]] Result<Head> open_own_head(ByteView bytes) const;

  Task<Result<Head>> next_head(const std::vector<Part>& parts, Published& published);
  Task<Result<void>> update_newest_head();
  Task<Result<LastHead>> find_head_to_continue();

  Parts parts_;
  std::optional<Newest> newest_;
  std::uint64_t noted_ = 0;           // the private store needs no note of a head up to this one
  bool newest_head_current_ = false;  // `head` was updated since this publisher's start and its last new head
  std::map<std::size_t, std::pair<protocol::Hash, Catalog>> catalogs_;  // by group: the one last read or written
  std::size_t epochs_copied_ = 0;
  std::set<protocol::Hash> copied_;  // books and tables that are public, as far as this knows
};

// Null if the catalog does not cover the shard.
[[nodiscard]] const BookSet* book_set_with(const Catalog& catalog, protocol::ShardId shard);
// Whether the catalog lists the book set's books for this shard, and the book set's table if it has one.
[[nodiscard]] bool is_listed(const Catalog& catalog, const BookSet& book_set, protocol::ShardId shard);

// Puts the book set into the catalog in place of older ones of its shards; of each shard the newer one stays. A book set
// without a table is split so that each shard keeps its table. Returns the shards for which the catalog was newer.
std::vector<protocol::ShardId> put_book_set(Catalog& catalog, BookSet book_set);

}  // namespace zef::books
