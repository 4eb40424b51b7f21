// The options with which a wallet is opened.
#pragma once

#include <functional>

#include "base/executor.h"
#include "base/result.h"
#include "client/account_driver.h"

namespace zef::wallet {

// By default, opening a wallet that another process has open fails at once with `refused`.
struct WalletUse {
  // How long to wait for the other process to close the wallet. The wait blocks the calling thread.
  Duration wait_max{};
  // Whether to open the wallet read-only if it is still in use after the wait, or cannot be written. Calls that write
  // to it then fail.
  bool only_look = false;
  // Called once before the wait starts, with an error that names the other process.
  std::function<void(const Error& in_use)> on_wait{};
  // For all accounts. `sole_signer` has no effect once another wallet has used an account's key.
  client::SigningPolicy signing{};
};

}  // namespace zef::wallet
