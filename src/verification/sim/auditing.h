// Audits what the simulated validators have published. The output of honest workers must pass, regardless of crashes,
// shard moves and losses.
#pragma once

#include <memory>
#include <vector>

#include "protocol/genesis.h"
#include "sim/journal.h"
#include "sim/schedule.h"
#include "sim/validator.h"

namespace zef::sim {

// Audits all now; findings are violations.
void audit_all(Schedule& schedule, SimExecutor& machine, const protocol::Genesis& genesis,
               const std::vector<std::unique_ptr<Validator>>& validators, Journal& journal);

}  // namespace zef::sim
