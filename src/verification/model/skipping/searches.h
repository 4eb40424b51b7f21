// An explicit-state model of rules H10 and H11, for one sequence number of one account (docs/internals/testing.md#the-model-of-epochs).
//
// A committee has three honest validators and a Byzantine one that signs everything, so two honest votes make a
// certificate. The owner signs its requests as fast orders, as attempts of round 0, or as both. The adversary keeps every
// vote and every standing that it could have asked for, and delivers them in any order. Each validator learns epochs at
// its own pace, so epochs overlap.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zef::model::skipping {

// Each rule but the first removes one part of the protocol.
enum class Rule {
  as_written,
  votes_in_ended_epoch,
  skips_before_epoch_is_logged,
  skips_with_vote,
  skips_with_bound,
  skips_with_lock,
  skips_new_seats,
  child_votes_in_ended_epoch,
};

enum class Orders {
  fast,
  attempts,
  both,
  opening,  // a fast order that opens a child. Validators execute it at any time after its certificate.
};

struct Search {
  std::string_view name;
  std::vector<std::uint8_t> members;  // for each of up to three epochs, a bit for each of four honest validators
  Orders orders = Orders::fast;
  int requests = 1;  // 1 or 2
  Rule rule = Rule::as_written;
};

struct SearchResult {
  std::uint64_t states = 0;
  // The violated property: "I1", "no loss" (a quorum of standings for the last epoch does not pass the certified request
  // on), or "child" (a child can be certified in an epoch before the one in which it starts at some validator). Empty if
  // all hold.
  std::string violated;
  std::string trace;  // the steps to the violation
};

[[nodiscard]] SearchResult run(const Search& search);

// The searches in which all properties must hold.
[[nodiscard]] std::span<const Search> passing_searches();
// Larger ones, which run by name.
[[nodiscard]] std::span<const Search> long_searches();
// One search for each broken rule, which must find a violation.
[[nodiscard]] std::span<const Search> failing_searches();

}  // namespace zef::model::skipping
