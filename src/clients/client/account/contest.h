// Gets one sequence number of an account decided, by taking the steps that next_step() chooses.
//
// Thread rule: the executor's thread.
#pragma once

#include "client/quorum_driver.h"

namespace zef::client {

// What a wallet brings to a sequence number. All of it is optional.
struct Contender {
  // The request that the wallet wants to be certified, and the proof of the instance's start if it is a LockInto.
  std::optional<Request> request{};
  codec::Rare<Proof> start{};
  // The wallet's order for this number, if it has saved one. It may be for another request than `request`.
  std::optional<SavedOrder> saved{};
  // Whether a saved fast order has just been signed. An older one may have rivals, and further fast votes could split them,
  // so a wallet that can sign completes it with attempts.
  bool is_fresh = false;
  // The only attempt at `request`, if the wallet cannot sign.
  std::optional<ApprovedAttempt> approved{};
  // Authorises an attempt at a request.
  std::function<Task<RoundOrder>(Request, Attempt)> sign{};
  // Checks that `request` may be paid. It runs while validators prepare the first attempt, and precedes its release.
  std::function<Task<Outcome<void>>()> check{};
  // Whether `check` begins by sending the certificate of the previous number, which that attempt follows.
  bool follows_proof = false;
  // Saves the first release of `request`, before it is sent. It is not called if another signer's release came first.
  std::function<Task<Outcome<void>>(SavedOrder)> save{};
  // What validators have already reported.
  std::vector<Commitment> reports{};
};

// Returns the certificate of the number, for whichever request. Empty if the wallet has no request, and nothing needs to be
// completed. Fails with:
// - the refusal of more than f weight, such as `out_of_date` if the number is used;
// - `out_of_date` and WrongEpoch if a new epoch has begun before `request` was released, so that it can be built anew;
// - `other_pending` if the account cannot leave its epoch (QuorumDriver::migrate_to_newest), or fast votes are split;
// - `other_pending` and Contended if only a new signature can help. That refusal has the lock which must be completed.
[[nodiscard]] Task<Outcome<std::optional<Certificate>>> contest_number(QuorumDriver& quorum, Uid account,
                                                                       Contender contender);

}  // namespace zef::client
