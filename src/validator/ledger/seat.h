// Which seat a key has, according to a validator's store, and whether the key may use that store (docs/reference/epoch-rules.md).
//
// Object `newcomer`: the newest epoch (u64) when the store was initialised for a validator that joins later. Other stores, and
// those of earlier releases, have none.
//
// Thread rule: that of the store.
#pragma once

#include "base/result.h"
#include "base/task.h"
#include "protocol/genesis.h"
#include "store/object_store.h"

namespace zef::ledger {

inline constexpr const char* newcomer_key = "newcomer";

// Call it before the store is initialised; it does nothing to one that already is.
Task<Result<void>> mark_newcomer_store(store::ObjectStore& store, protocol::Epoch newest);

// Errors: refused (this is a newcomer's store, and the key had a seat before it existed, so its votes are in another one).
// `network` learns the store's epochs. An executor saves a round trip.
Task<Result<void>> check_key_is_not_older(store::ObjectStore& store, const protocol::Network& network,
                                          protocol::PublicKey key, Executor* executor = nullptr);

// The key's index in the first committee that has it; for a `newcomer` that none has yet, the store's index. `network` learns
// the store's epochs as needed. Errors: refused (as above, or the key has no seat).
Task<Result<protocol::ValidatorIndex>> find_seat(store::ObjectStore& store, const protocol::Network& network,
                                                 protocol::PublicKey key, bool newcomer, Executor* executor = nullptr);

// For monitoring, which has no key: the store's seat in the newest committee. Nothing if a newcomer has not joined yet, or
// if the key that first had this seat has been replaced. `network` learns the store's epochs. Errors: refused (the store of
// another network, or of none).
Task<Result<std::optional<protocol::ValidatorIndex>>> current_seat(store::ObjectStore& store,
                                                                   const protocol::Network& network);

}  // namespace zef::ledger
