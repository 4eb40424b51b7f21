// Checks a recipient before a payment is signed. Money sent to a closed account is destroyed, and money sent to an
// account that is never opened cannot be spent. Thread rule: the executor's thread.
#pragma once

#include "client/quorum_driver.h"

namespace zef::wallet {

// Succeeds if the account is open, or if a certified request opens it. With `allow_unopened`, it also succeeds for an
// account that is not open yet. Failures: closed, not_found (not open), unavailable (no quorum responded).
[[nodiscard]] Task<client::Outcome<void>> check_recipient(client::QuorumDriver& quorum, protocol::Uid recipient,
                                                          bool allow_unopened = false);

}  // namespace zef::wallet
