// The object `network`, which names the network and the validator that a store belongs to, and the initialisation of a
// store, which writes that object first (docs/reference/storage-formats.md).
//
// Thread rule: that of the store.
#pragma once

#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "ledger/objects/ids.h"
#include "store/object_store.h"

namespace zef::ledger {

// The network and validator that a store belongs to. It is written once, and all others are refused.
struct StoreIdentity {
  protocol::NetworkId network;
  protocol::ValidatorIndex validator;
  friend bool operator==(const StoreIdentity&, const StoreIdentity&) = default;
  static constexpr auto fields = codec::fields<&StoreIdentity::network, &StoreIdentity::validator>;
};

// Creates the identity, the anchor and the map, with a contiguous range of shards per name, or checks the existing ones.
// Idempotent, and safe to call concurrently.
Task<Result<void>> initialise_store(store::ObjectStore& store, Rng& rng, const StoreIdentity& identity,
                                    std::vector<std::string> worker_names);
// Errors: refused (the store has another identity, or none).
Task<Result<void>> check_identity(store::ObjectStore& store, const StoreIdentity& identity);
[[nodiscard]] Result<void> check_same_identity(const StoreIdentity& found, const StoreIdentity& expected);
// Errors: refused (the store is not initialised).
Task<Result<StoreIdentity>> read_identity(store::ObjectStore& store);
// For processes that serve any network. Errors: refused (the store is not initialised).
Task<Result<void>> check_initialised(store::ObjectStore& store);

}  // namespace zef::ledger
