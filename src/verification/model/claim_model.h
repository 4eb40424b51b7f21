// The claim of a sequence number by several copies of a wallet (docs/reference/protocol.md, section 7), searched
// exhaustively. Each copy has signed a different request, and each validator votes once.
//
// A query may be delayed without limit, lost, or refused for lack of funds. A copy's permission to send only grows with
// its votes, so the search covers all timings by letting any permitted query arrive next.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace zef::model::claim {

enum class Rule {
  as_written,
  skips_refusals,  // a validator that refused for lack of funds does not count as a missing vote
  window_wide,     // the missing votes may weigh f + 1
  early_broadcast  // votes of weight f suffice to ask all validators
};

// `weights`: of the validators, in the order of the claim. Returns reachable votes from which no copy can collect a
// quorum, even once all funds have arrived: one letter per validator, or '-' without a vote.
[[nodiscard]] std::optional<std::string> find_freeze(const std::vector<int>& weights, int copies, Rule rule);

}  // namespace zef::model::claim
