// Publishes what workers wrote: copies books and tables into the public buckets, then says so in the next public head
// (books/public_files.h, docs/operate/auditing.md). Several workers of a validator publish side by side: each replaces the
// shelves of its own shards, and whoever finds the next head taken builds on that one.
//
// It may be killed anywhere: what a head names is there and was read back before the head was made, and whoever comes
// next goes on. It runs in a worker beside payments, so it does little in one turn.
//
// Thread rule: one executor. One call at a time.
#pragma once

#include <functional>
#include <set>

#include "base/executor.h"
#include "base/task.h"
#include "books/public_files.h"
#include "books/table.h"
#include "store/object_store.h"

namespace zef::books {

class Publisher {
 public:
  struct Parts {
    Executor& executor;
    // With retries (store/retrying_store.h): a write without an answer is resolved there.
    store::ObjectStore& certified;
    store::ObjectStore& states;
    const protocol::Network& network;
    protocol::ValidatorIndex validator;
    const crypto::Signer& key;
  };
  explicit Publisher(Parts parts) : parts_(parts) {}

  // The number of the newest public head, 0: there is none. This is what Shelf::seen must be: ask after the shards were
  // taken over and the shelf before was made, and before the state of the new one is taken.
  Task<Result<std::uint64_t>> newest();

  // The catalog in that head; an empty one if nobody has published the group.
  Task<Result<Catalog>> catalog_of(std::size_t group);

  struct Part {
    std::size_t group = 0;  // of the shard map
    Shelf shelf;            // `shelf.table` is filled in
    std::optional<WrittenTable> table = {};
  };
  // Reads a book from the private store.
  using ReadBook = std::function<Task<Result<store::Content>>(PublicBook)>;
  struct Published {
    std::uint64_t head = 0;               // the newest one, which has all of it
    std::vector<protocol::ShardId> late;  // a newer shelf of these was public already: left alone
  };
  Task<Result<Published>> publish(std::vector<Part> parts, ReadBook read);

 private:
  struct Newest {
    Head head;
    protocol::Hash hash;  // of its object
  };
  Task<Result<void>> copy(store::ObjectStore& store, std::string key, store::Content bytes);
  Task<Result<bool>> is_same(store::ObjectStore& store, std::string key, store::Content bytes);
  Task<Result<void>> copy_epochs();
  Task<Result<void>> copy_books(const Part& part, const ReadBook& read);

  Task<Result<Head>> next_head(const std::vector<Part>& parts, Published& published);
  Task<Result<void>> tell(store::Content head, std::uint64_t number);

  Parts parts_;
  std::optional<Newest> newest_;
  std::size_t epochs_copied_ = 0;
  std::set<protocol::Hash> copied_;  // books and tables that are public, as far as this knows
};

// Puts the shelf into the catalog in place of older ones of its shards; of each shard the newer one stays. Without a
// table of its own it keeps the one that all its shards had. The shards of which the catalog knew something newer.
std::vector<protocol::ShardId> put_shelf(Catalog& catalog, Shelf shelf);

}  // namespace zef::books
