// A lineage of accounts across one change of epoch: which children get the window for late requests (rules E6 and E8;
// docs/internals/testing.md#the-model-of-epochs).
//
// A state holds one account, and every request of it opens a child. Once all validators have executed a request, the search
// may continue with that child. A child never affects its parent, so this covers lineages of any length.
//
// The search checks these properties:
// - A moving account and one line of its descendants get at most four late requests certified.
// - At most one child opened in epoch 1 has a late window at enough validators for a certificate.
// - An honest owner gets every honest vote. It signs for epoch 0 only if that epoch certified the previous request or
//   the opening.
#pragma once

#include "model/epochs_committees.h"
#include "model/epochs_rules.h"
#include "model/epochs_search.h"

namespace zef::model::epochs::lineage {

inline constexpr int numbers_max = 3;  // sequence numbers of each account

struct Scope {
  Committees committees;  // of two epochs
  int numbers = 2;
};

[[nodiscard]] SearchResult search(const Scope& scope, Rule rule, int steps_max);

}  // namespace zef::model::epochs::lineage
