// The standings of an account that leaves its epoch, and the subsets to show a validator that refuses all of them
// together. Internal to the quorum driver.
#pragma once

#include "client/quorum_impl.h"

namespace zef::client {

using Standings = std::map<ValidatorIndex, SignedStanding>;

// Collects a committee's standings for one account.
struct StandingsQuery : Broadcast {
  using Broadcast::Broadcast;
  Uid account;
  std::optional<Certificate> aborted;
  MonotonicTime deadline;
  Standings standings;
  std::vector<Refusal> holds;            // votes that keep the account in its epoch (pending_in)
  std::optional<SequenceNumber> closed;  // the `next` of a closed account, which does not migrate
  bool insists = false;                  // migrate the account even if it becomes stuck
  std::vector<std::string> awaited;      // members without whom it would be bound to two requests

  // Whether a standing names a pending request. Further standings may show that it was not certified.
  [[nodiscard]] bool may_be_bound() const {
    return std::ranges::any_of(standings, [](const auto& one) { return !one.second.standing.pending.empty(); });
  }
};

// The members of that committee whose standings are missing.
[[nodiscard]] std::vector<std::string> unheard(const QuorumDriver::Impl& committee, const StandingsQuery& query);

// A vote from before store format 3 lacks the owner's signature, and keeps its account in the first epoch. Sends the
// order to the validators that hold such a vote for it, and returns whether there were any.
Task<bool> supply_signature(QuorumDriver::Impl& driver, RequestOrder order);

// Leaves out the standings with the highest `next`, one by one: they may claim more than can be shown.
Task<CatchUpResult> show_fewer(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account,
                               Standings standings, MonotonicTime deadline);

}  // namespace zef::client
