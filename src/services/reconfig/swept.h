// Whether the accounts have migrated to the current epoch, so that another epoch may be proposed, and which accounts
// a retired key may still own.
//
// Thread rule: the executor's thread. The driver outlives the task.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "migration/sweeper.h"

namespace zef::reconfig {

// Accounts that a sweep migrates at a time. The more of them share a write and a signature, the less each costs.
inline constexpr std::size_t sweep_at_once = 2048;

// `warn` receives a line for each validator that has accounts behind, or does not respond. Validators of weight f may do
// so permanently, and do not fail the check. Errors: refused (accounts are behind), unavailable.
[[nodiscard]] Task<Result<void>> check_swept(client::QuorumDriver& quorum,
                                             std::function<void(const std::string&)> warn);

// The warning about accounts that another epoch may block (E12); empty if there are none.
[[nodiscard]] std::string bound_accounts_hazard(const migration::SweepReport& report);

// Reads the seat's reward account, and those of its earlier epochs that have funds. Closed accounts are left out.
[[nodiscard]] Task<Result<std::vector<client::AccountSummary>>> read_reward_accounts(client::QuorumDriver& quorum,
                                                                                     std::size_t seat);

}  // namespace zef::reconfig
