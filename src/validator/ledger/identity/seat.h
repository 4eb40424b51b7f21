// Which seat a key has, according to a validator's store, and whether the key may use that store
// (docs/reference/epoch-rules.md).
//
// Object `key`: the one public key that may use the store, with a checksum and a copy. It is written when a reserved
// store is initialised, or else by the first key that uses the store. A store that an earlier release has used gets it
// only from a key that is certain to be its own, because a wrong one would lock the right one out.
// Object `newcomer`: the newest epoch (u64) when the store was initialised for a validator that joins later. It matters
// only while the store has no key.
//
// Thread rule: that of the store.
#pragma once

#include "base/result.h"
#include "base/task.h"
#include "protocol/genesis.h"
#include "store/object_store.h"

namespace zef::ledger {

inline constexpr const char* newcomer_key = "newcomer";

// Writes the object `newcomer`. Call it before the store is initialised; it leaves an initialised store unchanged.
Task<Result<void>> mark_newcomer_store(store::ObjectStore& store, protocol::Epoch newest);

// Idempotent. Errors: refused (the store belongs to another key).
Task<Result<void>> bind_store(store::ObjectStore& store, protocol::PublicKey key);

struct FoundSeat {
  // The key's index in the first committee that has it. A newcomer without a seat gets the store's index.
  protocol::ValidatorIndex index;
  bool needs_binding = false;  // call bind_store() before the key votes
};
// Checks that the key may use this store. `newcomer`: it need not have a seat yet. `network` learns the store's epochs
// as needed. An executor saves a round trip. Errors: refused (the store is not this key's, or the key has no seat).
Task<Result<FoundSeat>> find_seat(store::ObjectStore& store, const protocol::Network& network, protocol::PublicKey key,
                                  bool newcomer, Executor* executor = nullptr);

// The key to which the store is bound. Empty if no key has used it yet.
Task<Result<std::optional<protocol::PublicKey>>> bound_key_of(store::ObjectStore& store);

// The key that belongs to the store, for monitoring, which has no key of its own. Empty if it is not known yet.
// `network` learns the store's epochs. Errors: refused (the store of another network, or of none).
Task<Result<std::optional<protocol::PublicKey>>> key_of_store(store::ObjectStore& store,
                                                              const protocol::Network& network);

// A message that names the known epoch in which the key was replaced or removed. Empty if there is no such epoch.
[[nodiscard]] std::string retirement_of(const protocol::Network& network, const protocol::PublicKey& key);

}  // namespace zef::ledger
