// One sequence number of an account whose owner signs valid, invalid and unfunded requests: which requests bind the account,
// how later standings narrow the bound, and funds for late locks (rules E3 to E7 and E12; docs/internals/testing.md#the-model-of-epochs).
//
// Unlike the model in epochs_accounts.h, a validator here stores the two requests that a pair lists.
//
// At most one request is ever certified, and never an unfunded one. Without old bounds, the search also checks
// these properties, the last three across one epoch change:
// - No validator is bound to a single request that is invalid or newer than the standings.
// - Every validator can execute a certified request, at the latest after seeing the honest members' current standings.
//   The case of Rule::pair_of_three_requests is exempt.
// - If honest members voted for at most one request, their standings remove all others from the bound.
// - If nothing is certified, their standings and an empty fourth one free the account. This covers a 1 + 1 split.
//
// Leaked keys can choose among funded requests, so after a leak the search checks only that no unfunded one executes.
//
// A store may hold an old bound, which was set before store format 4. Such a bound ignores E5's filter, and may be a pair
// copied from one standing. The member has kept no standing, so it names its current vote or bound instead.
//
// Rule::old_certificate_is_evidence changes E7 for an account that has entered epoch 1:
// 1. A certificate of epoch 0 narrows the bound to its request (E12), and is not executed.
// 2. The request is executed on a Late certificate, or on testimony of epoch 1's members, without a check of funds.
// 3. A member that has executed the request gives the Late vote too.
// The holder of the certificate must be able to have every member execute it while the Byzantine one is silent. If all
// validators follow the rule, and under Rule::old_certificate_expires, members must also be able to follow one that
// executes after the sweep, even once E11 no longer trusts the certificate.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "model/epochs_committees.h"
#include "model/epochs_rules.h"
#include "model/epochs_search.h"

namespace zef::model::epochs::bounds {

enum class Kind {
  valid,
  credited,  // valid at a validator once a credit has arrived there
  later,     // valid, and signed for epoch 1
  invalid,   // fails R6 apart from funds
  unfunded,
  lock,      // a LockInto of epoch 0, without funds for the Skip that replaces it
  approved,  // valid, and ordered by a group
  invented,  // a group order without valid approvals, which only the Byzantine member names
};
// From a list such as "valid,unfunded". Empty if a name is unknown, or there are more than `requests_max`.
[[nodiscard]] std::optional<std::vector<Kind>> kinds_named(std::string_view list);

struct Scope {
  Committees committees;
  std::vector<Kind> requests;  // that the owner has signed: a, b, c and d in traces
  unsigned old_bounds = 0;     // a bit for each validator whose store may hold an old bound
  bool leak = false;           // the keys of epoch 0 leak once the account has entered epoch 1 everywhere
  unsigned unchanged = 0;      // a bit for each validator that keeps E7 as written under the rules of evidence
};

[[nodiscard]] SearchResult search(const Scope& scope, Rule rule, int steps_max);

}  // namespace zef::model::epochs::bounds
