// Accounts that a key of the wallet once owned, but that its file lacks. They may have written cheques and used
// references. The file lists them as the accounts to search for cheques (cheque_file.h).
//
// The list cannot be complete, because validators find accounts only by their current owner. It has what a restore or a
// search for cheques has met, and the accounts that were closed into one of the wallet's.
// Internal. Thread rule: the executor's thread.
#pragma once

#include "wallet/wallet_impl.h"

namespace zef::wallet {

// Those on the list. Reads only the file.
[[nodiscard]] Result<std::vector<Uid>> former_accounts(WalletFile& file);

// Lists and returns those that were closed into `account`. Examines each credit in the file once, and reads a bounded
// number of senders. Does nothing in a wallet that is locked or read-only.
[[nodiscard]] Task<Outcome<std::vector<Uid>>> find_former_accounts(Wallet::Impl& wallet, Uid account);

}  // namespace zef::wallet
