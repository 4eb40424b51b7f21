// A validator's vote on the next epoch (docs/reference/epoch-rules.md, E2): checked against its ballot, stored, and
// only then signed.
//
// Thread rule: that of the store. The arguments outlive the tasks.
#pragma once

#include <optional>
#include <utility>

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "crypto/signer.h"
#include "ledger/external_key.h"
#include "protocol/reports.h"
#include "store/object_store.h"

namespace zef::ledger {

struct EpochVoter {
  store::ObjectStore& store;
  const crypto::Signer& key;
  const protocol::Network& newest;  // the epoch whose committee votes
};
using EpochVote = std::pair<protocol::ValidatorIndex, protocol::BatchSignature>;

// refused: the key has no vote, the store belongs to another validator, or the ballot does not allow this vote.
Task<Result<EpochVote>> approve_epoch(EpochVoter voter, protocol::Approve what,
                                      std::optional<protocol::Approval> carried);
Task<Result<EpochVote>> adopt_epoch(EpochVoter voter, protocol::Approval approval);

// E13. Approves `consent.what` if the lock allows that, and stores the consent. Returns it with that vote.
// `permit` makes the permission for a key that is at hand now, and that a signer may hold later.
Task<Result<protocol::Consent>> give_consent(EpochVoter voter, protocol::Consent consent,
                                             std::optional<protocol::Approval> carried,
                                             std::function<VotePermission(const crypto::Hash&)> permit = {});
// Adopts, and adds the vote to the stored consent. refused: also if no open consent covers this proposal and round.
Task<Result<void>> adopt_consented(EpochVoter voter, protocol::Approval approval, WallTime now);
// Idempotent. Returns the proposal, or nothing if the store has no consent for the epoch after `newest`. Errors: refused
// (the validator has adopted it).
Task<Result<std::optional<protocol::Approve>>> withdraw_consent(store::ObjectStore& store, protocol::Epoch newest);

}  // namespace zef::ledger
