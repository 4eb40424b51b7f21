// Gives accounts a history so long that validators no longer keep its beginning in memory. Paying that often would take
// most of a run, so the certificates are signed here with the keys of the first committee.
//
// Thread rule: the simulation's thread.
#pragma once

#include <memory>
#include <vector>

#include "sim/genesis.h"
#include "sim/validator.h"

namespace zef::sim {

// Before any client or fault starts; runs the schedule until all validators have executed it. The accounts are of the
// genesis and can pay for it. Does nothing if some validator is part of every quorum: each one gets certificates without
// its own vote, which it would not remember.
void add_long_history(Schedule& schedule, Network& network, const SimGenesis& genesis, const protocol::Network& rules,
                      const std::vector<std::unique_ptr<Validator>>& validators,
                      const std::vector<protocol::Uid>& accounts, Journal& journal);

}  // namespace zef::sim
