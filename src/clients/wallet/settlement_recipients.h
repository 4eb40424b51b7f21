// Checks the recipients of a settlement, which may close at any time before its decision. Call it on the executor's thread.
#pragma once

#include <vector>

#include "client/quorum_driver.h"
#include "wallet/wallet.h"

namespace zef::wallet {

// Fails with `closed` if a confirmation would destroy a payment of any participant, and otherwise with `unavailable` if a
// recipient cannot be read. Payers are not read, because a locked account cannot close.
[[nodiscard]] Task<client::Outcome<void>> check_settlement_recipients(client::QuorumDriver& quorum,
                                                                      std::vector<protocol::Leg> legs);

// Returns the recipients of these legs that are not open yet. Fails with `not_found` if one can never open, and otherwise
// like check_recipient(). `parties` use their sequence numbers for the settlement, so those numbers open no account.
[[nodiscard]] Task<client::Outcome<std::vector<protocol::Uid>>> find_unopened_recipients(
    client::QuorumDriver& quorum, std::vector<protocol::Leg> legs, std::vector<InstanceParty> parties = {});

// The same for the legs that one participant pays.
[[nodiscard]] Task<client::Outcome<std::vector<protocol::Uid>>> find_unopened_recipients(client::QuorumDriver& quorum,
                                                                                         InstanceReport report,
                                                                                         protocol::Uid payer);

}  // namespace zef::wallet
