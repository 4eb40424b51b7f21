// The validator's votes on the next epoch. From format 5 on, the store and the anchor each hold a ballot with a
// checksum, and both must allow a vote, so that a rollback of one cannot make the key vote twice (A9). A damaged ballot
// is replaced from the other.
//
// Thread rule: that of the store.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "protocol/ballot.h"
#include "store/object_store.h"

namespace zef::ledger {

// The store's ballot; an empty one if there is none. Errors: corrupt, and those of the store.
Task<Result<protocol::Ballot>> read_ballot(store::ObjectStore& store);

// For format 5: the key of the ballot that is damaged or missing while the other is intact, which copy_ballot()
// repairs. Errors: corrupt (neither is intact), and those of the store.
Task<Result<std::optional<std::string>>> find_broken_ballot(store::ObjectStore& store);

// Changes the ballot by compare-and-set, before the vote may be signed. Errors: refused (`vote` has refused).
using CastVote = std::function<std::expected<protocol::Ballot, std::string>(protocol::Ballot)>;
Task<Result<void>> cast_vote(store::ObjectStore& store, CastVote vote);

// Writes the latest ballot of the store and its internal anchor to the store and to `anchor`. Even an empty one gets a
// checksum, which keeps earlier releases from voting without the anchor.
Task<Result<void>> copy_ballot(store::ObjectStore& store, store::ObjectStore& anchor);

}  // namespace zef::ledger
