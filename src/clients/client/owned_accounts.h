// Finds the accounts that a set of public keys owns (docs/reference/protocol.md, section 7).
//
// The validators' lists are only hints, so every account in the result was confirmed with
// QuorumDriver::query_account(). Validators with up to f of the weight may invent accounts, omit accounts or stay
// silent. That hides no account, and costs a bounded number of reads. The search stops shortly after a quorum has sent
// its lists, and first reads the accounts that the most weight lists. After 16 false entries from a validator, it skips
// the entries that no other validator lists.
//
// Call it on the executor's thread. The driver must outlive the task.
#pragma once

#include <vector>

#include "client/quorum_driver.h"

namespace zef::client {

enum class Coverage {
  complete,  // The lists of a quorum were checked, so every account that a quorum has opened was found.
  partial,   // Too few validators responded. A retry may find more accounts.
};

struct OwnedAccounts {
  std::vector<AccountSummary> accounts;  // the open accounts of the keys, the highest balance first
  Coverage coverage = Coverage::complete;
  std::vector<PublicKey> truncated;  // keys with more than `accounts_max` accounts, whose poorest ones are left out
};

// Returns the accounts of any number of keys. It sends each validator one query per 32 keys, and more if a key has many
// accounts. It reads at most `accounts_max` accounts per key from each validator's list. Fails with `unavailable` if no
// validator delivers a list.
[[nodiscard]] Task<Outcome<OwnedAccounts>> find_owned_accounts(QuorumDriver& quorum, std::vector<PublicKey> owners,
                                                               std::size_t accounts_max = 1024);

}  // namespace zef::client
