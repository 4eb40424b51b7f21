// Uses the keys of all replaced validators, at the end of a run, to forge certificates of earlier committees for
// payments that no owner signed. The checkers verify the outcome (R3). Thread rule: the simulation's thread.
#pragma once

#include "net/rpc.h"
#include "sim/committees.h"
#include "sim/validator.h"

namespace zef::sim {

void try_old_keys(Schedule& schedule, Network& network, SimRng rng, const SimGenesis& genesis,
                  const Committees& committees, const std::vector<std::unique_ptr<Validator>>& validators,
                  const std::vector<protocol::Uid>& accounts, Journal& journal);

// Whether a message carries one of these forgeries. Old keys still speak for accounts that a validator has not moved
// (docs/reference/epoch-rules.md, Limits), so other attackers must not pass them on.
[[nodiscard]] bool carries_forgery(ByteView message);

// Attacks a validator that has not joined yet and has no history (E11). All accounts are in the newest epoch.
Task<void> deceive_newcomer(net::RpcClient& newcomer, const SimGenesis& genesis, const Committees& committees,
                            protocol::Uid account, Journal& journal);

}  // namespace zef::sim
