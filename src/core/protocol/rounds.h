// The rounds of an instance: who may propose in each (L3, E9), and how long each lasts (L5). Pure.
#pragma once

#include <chrono>
#include <span>
#include <vector>

#include "protocol/genesis.h"

namespace zef::protocol {

// E9: the keys that may end an instance of `epoch`. These are the members of the newest committee, then the other
// members of that epoch's committee, each by seat. Empty until a later epoch is known.
[[nodiscard]] std::vector<PublicKey> ending_members(const Network& network, Epoch epoch);

struct Proposers {
  bool delegate = false;               // the delegate of L3; in round 0, any delegate
  std::span<const PublicKey> members;  // a part of ending_members()
};
// Each delegate and each member recurs as the only proposer of a round, so no other party can prevent a decision.
[[nodiscard]] Proposers proposers_of(Round round, std::size_t participants, std::span<const PublicKey> members);

// Among this many consecutive rounds after round 0, every member has one of its own.
[[nodiscard]] constexpr std::size_t rounds_until_own(std::size_t participants, std::size_t members) {
  return 3 * (2 * participants + members);
}

// L5: how long a validator stays in a round before it votes Timeout.
[[nodiscard]] std::chrono::seconds round_duration(Round round);

}  // namespace zef::protocol
