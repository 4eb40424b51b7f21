// What other wallet commands do about cheques. Thread rule: the main thread; blocking.
#pragma once

#include "wallet_app/session.h"

namespace zef::cli {

// Completes interrupted claims and cancellations, and reports them on stderr. A failure is only a warning.
void finish_cheques(wallet_app::WalletSession& session);
// For an account that leaves the wallet: a restored wallet may not find the account, and so its cheques.
void warn_of_open_cheques(wallet_app::WalletSession& session, const protocol::Uid& writer);

}  // namespace zef::cli
