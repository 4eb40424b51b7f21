// Finds the accounts that public keys own (docs/reference/protocol.md, section 7).
//
// Validators' lists are hints. Every account returned was read from a quorum with QuorumDriver::query_account(). Up to
// f of the weight may invent accounts, omit accounts or stay silent: that hides nothing and costs a bounded number of
// reads. The search stops shortly after a quorum has sent its lists, and first reads the accounts that the most weight
// lists. After 16 false entries of a validator, it skips the entries that no other validator lists.
//
// Thread rule: the executor's thread. The driver outlives the task.
#pragma once

#include <vector>

#include "client/quorum_driver.h"

namespace zef::client {

enum class Coverage {
  complete,     // the lists of a quorum were checked, so every account that a quorum has opened is found
  partial,      // too few validators responded; a retry may find more accounts
  unsupported,  // more than f of the weight runs a release without this query
};

struct OwnedAccounts {
  std::vector<AccountSummary> accounts;  // open, each owned by one of the keys; the highest balance first
  Coverage coverage = Coverage::complete;
  std::vector<PublicKey> truncated;  // keys with more than `accounts_max` accounts, whose poorest ones are left out
};

// Takes any number of keys, and sends each validator one query per 32 keys unless a key has many accounts. Reads at most
// `accounts_max` accounts per key from each validator's list. Fails with `unavailable` if no validator lists anything,
// unless the cause is Coverage::unsupported.
[[nodiscard]] Task<Outcome<OwnedAccounts>> find_owned_accounts(QuorumDriver& quorum, std::vector<PublicKey> owners,
                                                               std::size_t accounts_max = 1024);

}  // namespace zef::client
