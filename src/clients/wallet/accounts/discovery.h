// Which of the accounts that belong to a wallet's keys are added to the wallet. Any account holder can open accounts for
// any public key, so the number of worthless ones is limited. Pure; internal.
#pragma once

#include <map>

#include "wallet/accounts.h"

namespace zef::wallet {

// "Dust": an account that cannot pay for a change of its owner. Dust is added while its key has fewer accounts than this.
inline constexpr std::size_t dust_accounts_max = 20;
// The limit per key when the user wants all accounts.
inline constexpr std::size_t all_accounts_max = 100'000;
// Each round queries the keys that the previous one brought within the gap limit.
inline constexpr std::size_t discovery_rounds_max = 256;

// How many accounts of one key are examined, richest first.
[[nodiscard]] constexpr std::size_t listed_max(std::size_t dust_max) { return std::max<std::size_t>(dust_max, 1024); }

[[nodiscard]] Balance owner_change_fee(const Network& network, const Uid& account);

using AccountsPerKey = std::map<PublicKey, std::size_t>;

// Returns the accounts of `owned`, which the wallet lacks, that it should add. Counts them in `held`, and merges what is
// missing into `discovery`.
[[nodiscard]] std::vector<AccountSummary> select_accounts(const Network& network, OwnedAccounts owned,
                                                          AccountsPerKey& held, std::size_t dust_max,
                                                          Discovery& discovery);

}  // namespace zef::wallet
