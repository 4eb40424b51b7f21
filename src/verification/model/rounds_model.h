// Termination of an instance once the next epoch is known (rules L3 and E9), as a game between one honest proposer and
// an adversary that never stops (docs/internals/testing.md#the-model-of-instances). Validators vote as in instance_model.h.
//
// Validators enter each round together, which QueryTimeout provides and the simulation checks. Of the certificates that
// no validator holds, the game keeps the newest for each decision.
#pragma once

#include <optional>

namespace zef::model::rounds {

enum class Rule {
  as_written,
  shared_rounds,              // the round's delegate and every member may propose in each round
  confirm_needs_certificate,  // shared rounds, and no proposer may confirm without a PreCommit certificate
  adopt_newer_certificate,    // as written, but any newer PreCommit certificate replaces a lock
  no_exclusive_member_round,  // as written, but every member may propose in all rounds of members
};

struct Game {
  Rule rule = Rule::as_written;
  int participants = 2;
  int members = 4;             // of both committees; four of them vote
  bool honest_owner = false;   // the honest proposer is a delegate; otherwise it is a sweep
  bool faulty_owners = false;  // all other delegates
  bool faulty_member = false;  // one of the four voters, and any other member but the sweep's
};

// The most rounds that can end undecided while the honest proposer is active, over all of its positions, all starting
// rounds and all reachable locks. Empty if the adversary can prevent a decision permanently.
[[nodiscard]] std::optional<int> longest_delay(const Game& game);

}  // namespace zef::model::rounds
