// The store id: 128 random bits that a store gets once, at the end of its initialisation
// (docs/operate/first-validator.md). An emptied and reinitialised store gets a new id, so a process that is configured
// with the id refuses a store that has lost its key's votes. An older copy keeps the id.
//
// Object `id`: the 16 bytes. Stores of earlier releases have none until assign_store_id.
//
// Thread rule: that of the store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ledger/identity/store_identity.h"

namespace zef::ledger {

// Empty if the store has no id.
Task<Result<std::optional<StoreId>>> read_store_id(store::ObjectStore& store);

// Errors: refused (the store has another id, or none), and those of the store.
Task<Result<void>> check_store_id(store::ObjectStore& store, StoreId pinned);

Task<Result<bool>> has_had_workers(store::ObjectStore& store);

// Whether an initialisation of this store, by any release, has been completed.
Task<Result<bool>> is_initialised(store::ObjectStore& store);

// The id of an initialised store, which gets one now if it has none. Errors: refused (not initialised).
Task<Result<StoreId>> assign_store_id(store::ObjectStore& store, Rng& rng);

// Initialises an empty store, or completes an interrupted initialisation, and returns the id. Idempotent. A store that
// workers have used is only checked: creating a lost shard group again would restart its shards from the genesis.
// Errors: refused (another validator's store, or the remains of an emptied one).
Task<Result<StoreId>> set_up_store(store::ObjectStore& store, Rng& rng, StoreIdentity identity,
                                   std::vector<std::string> worker_names);

}  // namespace zef::ledger
