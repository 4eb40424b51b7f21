// Stores the decisions on epochs (docs/reference/epoch-rules.md). An epoch is stored before any record depends on it,
// and a worker loads the epochs before replay.
//
// Thread rule: that of the store.
#pragma once

#include "base/result.h"
#include "base/task.h"
#include "protocol/ballot.h"
#include "store/object_store.h"

namespace zef::ledger {

// Adds the store's newer epochs to `network`, and returns their number. The copy stands in for a damaged one.
Task<Result<std::uint64_t>> load_epochs(store::ObjectStore& store, const protocol::Network& network);
// Stores the decisions that follow the known epochs, and adds them to `network`. Errors: invalid_input (a decision does
// not verify).
Task<Result<void>> keep_epochs(store::ObjectStore& store, const protocol::Network& network,
                               std::vector<protocol::Adoption> decisions);

// Writes the known epochs that the store lacks, or has in a damaged object, and corrects a copy that differs.
Task<Result<void>> write_epochs(store::ObjectStore& store, const protocol::Network& network);

}  // namespace zef::ledger
