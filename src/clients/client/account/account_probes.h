// Finds out cheaply which of many accounts have changed. Responses are not verified: "unchanged" needs a quorum, which
// includes an honest validator that has every executed change, and a false "changed" only costs a full read.
//
// Internal. Thread rule: the executor's thread; the driver outlives the task.
#pragma once

#include "client/quorum_driver.h"

namespace zef::client {

struct AccountProbe {
  Uid account;
  std::vector<std::uint64_t> positions;  // how far each validator's list of credits was read
  // The results:
  bool has_credits = true;  // beyond the positions, possibly
  SequenceNumber next{};    // no quorum has executed this number
};

// False: no quorum of that committee responds about any account.
[[nodiscard]] Task<bool> probe_accounts(QuorumDriver& members, std::span<AccountProbe> probes);

}  // namespace zef::client
