// Where a recovered validator's fees go (rule K6 in recovery.h). Thread rule: the main thread; blocking.
#pragma once

#include "setup/peers.h"
#include "setup/recovery_record.h"

namespace zef::setup {

// The seat's reward account for the next epoch: `named`, or the present one if that is empty. `record` needs its seat,
// its old key and the location of its new one. Errors: refused (nobody could spend the fees), invalid_input, unavailable.
[[nodiscard]] Result<protocol::Uid> choose_reward_account(const ValidatorDirectory& directory, PeerSession& peers,
                                                          const RecoveryRecord& record, const std::string& named);

}  // namespace zef::setup
