// Stores the largest values that one account can, and lists the queries that return them, for the drill `flood`.
//
// Thread rule: the loop's thread.
#pragma once

#include "drills/drill_stage.h"

namespace zef::measurements {

struct NamedQuery {
  std::string name;
  protocol::Query query;
};

// Uses the last account, which the load must leave out. Returns a query of every kind, to be sent in this order.
[[nodiscard]] Task<Result<std::vector<NamedQuery>>> prepare_large_responses(drills::DrillStage& stage);

}  // namespace zef::measurements
