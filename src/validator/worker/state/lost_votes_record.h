// The object by which a store records that it has lost votes of a key (lost_votes.h).
//
// Thread rule: that of the store.
#pragma once

#include <string>

#include "ledger/anchor/anchor.h"
#include "ledger/objects/objects.h"
#include "protocol/genesis.h"

namespace zef::worker {

// `founding`: the network as of its genesis.
[[nodiscard]] inline std::string lost_votes_object(const protocol::Network& founding, const protocol::PublicKey& key) {
  return founding.committee.index_of(key) ? "lost-votes" : "lost-votes-" + key.hex();
}

// The anchor has a copy of the object.
[[nodiscard]] Task<Result<bool>> has_lost_votes(Executor& executor, store::ObjectStore& store, std::string object);

inline constexpr const char* lost_votes_detail =
    "the store has lost votes, so this validator no longer votes: replace its key";

}  // namespace zef::worker
