// The decisions on epochs (docs/reference/epoch-rules.md), in a validator's store. An epoch is there
// before anything depends on it: whoever replays records has read it first.
//
// Thread rule: that of the store.
#pragma once

#include "base/result.h"
#include "base/task.h"
#include "protocol/ballot.h"
#include "store/object_store.h"

namespace zef::ledger {

// Learns of all epochs that the store has beyond those that are known; how many were new.
Task<Result<std::uint64_t>> load_epochs(store::ObjectStore& store, const protocol::Network& network);
// Keeps these, which follow the known ones, and learns of them. Those that are known are left out. invalid_input: a decision
// that proves nothing.
Task<Result<void>> keep_epochs(store::ObjectStore& store, const protocol::Network& network,
                               std::vector<protocol::Adoption> decisions);

// Writes the known epochs that the store lacks.
Task<Result<void>> write_epochs(store::ObjectStore& store, const protocol::Network& network);

}  // namespace zef::ledger
