// Audits what the simulated validators have published: whatever was killed, moved or lost, an auditor finds nothing
// wrong with what honest workers wrote.
#pragma once

#include <memory>
#include <vector>

#include "protocol/genesis.h"
#include "sim/journal.h"
#include "sim/schedule.h"
#include "sim/validator.h"

namespace zef::sim {

// All of them, now; faults are violations.
void audit_all(Schedule& schedule, SimExecutor& machine, const protocol::Genesis& genesis,
               const std::vector<std::unique_ptr<Validator>>& validators, Journal& journal);

}  // namespace zef::sim
