// Reads checkpoints of every version, with the history index that workers refuse to load.
//
// Thread rule: one executor.
#pragma once

#include "ledger/checkpoints/checkpoint_header.h"
#include "upgrade/history_index.h"

namespace zef::upgrade {

// A shard's part of one object. Its state stays packed, because the upgrade copies it unchanged.
struct OldPart {
  ledger::CheckpointPart part;
  bool outdated = false;
  std::vector<Bytes> history;           // parts of the index
  std::vector<ledger::Section> pieces;  // earlier parts of the index, each in an object of its own
};
struct OldCheckpoint {
  std::map<protocol::ShardId, OldPart> parts;
  ledger::BookLists books;
};
// Errors: corrupt.
[[nodiscard]] Result<OldCheckpoint> decode_old_checkpoint(std::size_t group, const ledger::CheckpointName& name,
                                                          ByteView bytes);

// All that a shard's chain of checkpoints holds.
struct OldChain {
  std::vector<ledger::CheckpointPart> parts;  // a full state, then increments
  HistoryIndex index;
  ledger::BookList books;
};
using OldChains = std::map<protocol::ShardId, OldChain>;

// Returns the chains of the group that a worker would refuse. Errors: corrupt (names the object), and those of the store.
Task<Result<OldChains>> read_outdated_chains(Executor& executor, store::ObjectStore& store, ledger::ShardGroup group);

}  // namespace zef::upgrade
