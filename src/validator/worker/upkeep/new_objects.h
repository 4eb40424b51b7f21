// The objects that a save names in the shard map for the first time. A store that loses its last writes just before that
// compare-and-set leaves no other sign, so the worker looks for them afterwards (docs/internals/storage.md#lost-writes).
//
// Thread rule: that of the store.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>

#include "ledger/checkpoints/checkpoint.h"
#include "shard/table_list.h"

namespace zef::worker {

class NewObjects {
 public:
  // Adds the checkpoint, and the listed books that its worker has numbered `first_book` or higher.
  void add_checkpoint(std::size_t group, const ledger::CheckpointName& name, const ledger::BookLists& lists,
                      std::uint32_t first_book);
  // Adds the first copy of each table that is not in `saved`. A scrub can restore the other copies from that one.
  void add_tables(protocol::ShardId shard, const shard::Tables& tables, std::span<const shard::TableName> saved);

  struct Loss {
    std::string key;  // of one of the lost objects
    bool includes_checkpoint = false;
  };
  // Reads one byte of each object. One that stays unreadable counts as lost, if the store can read the shard group.
  Task<Result<std::optional<Loss>>> find_loss(Executor& executor, store::ObjectStore& store, std::size_t group) const;

 private:
  std::set<std::string> keys_;
  std::string checkpoint_;  // one of them
};

}  // namespace zef::worker
