// A store that a validator reserves before its network's genesis exists. It has its id already, so the id can be pinned
// from the start. set_up_store() (ledger/identity/store_id.h) later initialises it, once.
//
// Object `reserved`: the validator's public key. It is written before the id, and deleted by the initialisation. So an
// id without this object never permits an initialisation: such a store has lost its contents.
//
// Thread rule: that of the store.
#pragma once

#include <optional>

#include "ledger/identity/store_id.h"

namespace zef::ledger {

inline constexpr const char* reservation_key = "reserved";

// The key for which the store is reserved, if it is.
Task<Result<std::optional<protocol::PublicKey>>> read_reservation(store::ObjectStore& store);

// Whether no validator has reserved or initialised the store, or begun to.
Task<Result<bool>> is_unclaimed(store::ObjectStore& store);

// Reserves an unclaimed store, and returns its id. Idempotent. Errors: refused (another key's, or no longer unclaimed).
Task<Result<StoreId>> reserve_store(store::ObjectStore& store, Rng& rng, protocol::PublicKey key);

}  // namespace zef::ledger
