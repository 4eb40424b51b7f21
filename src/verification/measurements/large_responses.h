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

// A query of every kind, to be sent in this order.
struct LargeResponses {
  std::vector<NamedQuery> in_first_epoch;
  std::vector<protocol::Query> epochs;  // they end the first epoch, which the load cannot leave
  std::vector<NamedQuery> after_epochs;
};

// Uses the last account, which the load must leave out.
[[nodiscard]] Task<Result<LargeResponses>> prepare_large_responses(drills::DrillStage& stage);
// Fails if the validator refuses one of the queries.
[[nodiscard]] Task<Result<void>> submit_each(drills::DrillStage& stage, std::vector<protocol::Query> queries);

}  // namespace zef::measurements
