// The validator's votes on the next epoch. The store and the anchor each hold a ballot with a
// checksum, and both must allow a vote, so that a rollback of one cannot make the key vote twice (A9). A damaged or
// stale ballot is repaired from the other.
//
// Thread rule: that of the store.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "protocol/ballot.h"
#include "store/object_store.h"

namespace zef::ledger {

// Gives a store that has never had a ballot an empty one. Everywhere else, two missing ballots are damage.
Task<Result<void>> create_ballot(store::ObjectStore& store);

// The store's ballot; an empty one if there is none. Errors: corrupt, and those of the store.
Task<Result<protocol::Ballot>> read_ballot(store::ObjectStore& store);

// What copy_ballot() would repair.
struct BallotComparison {
  std::string damage;      // "<key>: <fault>" if one ballot is damaged or missing, or the store's is stale
  bool copy_lags = false;  // no fault: a vote is in progress or was interrupted
};
// Errors: corrupt (neither ballot is intact), and those of the store.
Task<Result<BallotComparison>> compare_ballots(store::ObjectStore& store);

// Changes the ballot by compare-and-set, before the vote may be signed. Errors: refused (`vote` has refused).
using CastVote = std::function<std::expected<protocol::Ballot, std::string>(protocol::Ballot)>;
Task<Result<void>> cast_vote(store::ObjectStore& store, CastVote vote);

// Adds the votes of both ballots of `store` to its own ballot and to that of `anchor`, and never removes one. Even an
// empty ballot gets a checksum, which keeps earlier releases from voting without the anchor.
Task<Result<void>> copy_ballot(store::ObjectStore& store, store::ObjectStore& anchor);

}  // namespace zef::ledger
