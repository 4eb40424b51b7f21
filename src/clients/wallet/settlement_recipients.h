// Checks the recipients of a settlement, which may close at any time before its decision. Call it on the executor's thread.
#pragma once

#include <vector>

#include "client/quorum_driver.h"

namespace zef::wallet {

// Fails with `closed` if a confirmation would destroy a payment of any participant, and otherwise with `unavailable` if a
// recipient cannot be read. Payers are not read, because a locked account cannot close.
[[nodiscard]] Task<client::Outcome<void>> check_settlement_recipients(client::QuorumDriver& quorum,
                                                                      std::vector<protocol::Leg> legs);

}  // namespace zef::wallet
