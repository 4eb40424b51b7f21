// The standings of an account that leaves its epoch, and the subsets to show a validator that refuses all of them
// together. Internal to the quorum driver.
#pragma once

#include "client/quorum/quorum_impl.h"

namespace zef::client {

// A member's verified standing of either kind (P6).
struct GivenStanding : SignedStanding {
  codec::Rare<Release> lock{};

  [[nodiscard]] bool names_request() const { return lock || !standing.pending.empty(); }
  // P7: a lock counts only among the standings with the highest `next`.
  [[nodiscard]] auto progress() const {
    return std::pair(standing.next, lock ? std::optional(lock->rank()) : std::nullopt);
  }
};
using Standings = std::map<ValidatorIndex, GivenStanding>;

// The standing in a member's response to AskStanding, if it is valid and for this account.
[[nodiscard]] std::optional<GivenStanding> standing_in(QuorumDriver::Impl& committee, const ValidatorConnection& member,
                                                       const Uid& account, const Answer& answer);
// ShowLockedStandings if a standing names a lock, and otherwise ShowStandings, which earlier releases know too.
[[nodiscard]] Query query_to_show(const Uid& account, const Standings& standings);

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

// Leaves out the standings with the highest `next` or lock, one by one: they may claim more than can be shown.
Task<CatchUpResult> show_fewer(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account,
                               Standings standings, MonotonicTime deadline);

}  // namespace zef::client
