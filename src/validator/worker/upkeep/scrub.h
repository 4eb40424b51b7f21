// Reads and verifies the stored objects that shards depend on, so that damage is found while it can be repaired.
//
// Thread rule: that of the store.
#pragma once

#include <set>

#include "ledger/checkpoints/checkpoint.h"
#include "shard/table_list.h"

namespace zef::worker {

struct ScrubReport {
  ledger::BlockedShards blocked;                                      // a new owner could not load these
  std::map<std::string, ledger::BookName> books;                      // that the checkpoints list, by key; not read
  std::map<std::string, std::vector<protocol::ShardId>> book_shards;  // the shards that list each of those books
  std::map<protocol::ShardId, shard::Tables> tables;                  // the newest list of each shard; not read

  void add_books(protocol::ShardId shard, const ledger::BookList& list);
};

// Verifies the checkpoints and the WAL slots of these entries. Open ranges end at `open_ends`.
Task<Result<ScrubReport>> scrub_shards(Executor& executor, store::ObjectStore& store,
                                       std::vector<ledger::OwnedShard> shards,
                                       std::map<ledger::WorkerId, ledger::Slot> open_ends);

// Errors: corrupt, which names `key`, and those of the store.
Task<Result<void>> verify_book(Executor& executor, std::string key, Bytes bytes, protocol::Hash hash);
Task<Result<void>> scrub_book(Executor& executor, store::ObjectStore& store, std::string key, ledger::BookName book);

// Verifies a whole store, whose workers may be running: the anchor, the map, the owners' heads, all shards, and then
// the tables and books. Adds one line per finding to `found` as it goes, so the task may be dropped at any time.
Task<Result<void>> scrub_store(Executor& executor, store::ObjectStore& store, Rng& rng, std::set<std::string>& found);

}  // namespace zef::worker
