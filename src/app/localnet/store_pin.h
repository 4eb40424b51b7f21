// The store of a local validator is initialised once. Its id is kept beside the validator's key, and every later start
// checks it (ledger/identity/store_id.h).
//
// Thread rule: the loop's thread.
#pragma once

#include "ledger/identity/store_id.h"
#include "localnet/network_directory.h"

namespace zef::localnet {

// Empty if this release has not started the validator yet. Errors: corrupt, io.
[[nodiscard]] Result<std::optional<ledger::StoreId>> read_store_pin(const NetworkDirectory& directory,
                                                                    std::size_t validator);

// Returns the id that the validator's processes must be given. Errors: refused (the validator has run before, and this
// is not its store), corrupt, io, and those of the store.
Task<Result<ledger::StoreId>> pin_store(const NetworkDirectory& directory, std::size_t validator,
                                        store::ObjectStore& store, Rng& rng);

}  // namespace zef::localnet
