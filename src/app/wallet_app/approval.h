// `zef wallet approve`: verifies an order file, shows it, adds this wallet's approval, and submits the order
// once it is complete, unless it is offline. Safe to repeat at any point.
#pragma once

#include "wallet/shared_accounts.h"
#include "wallet_app/session.h"

namespace zef::wallet_app {

struct ApproveFlags : WalletFlags {
  std::vector<std::string> files;
  bool yes = false;
  bool instead = false;
  bool burn = false;
  bool dry_run = false;
  bool offline = false;
};

[[nodiscard]] Result<terminal::ExitCode> approve_order(const ApproveFlags& flags);

}  // namespace zef::wallet_app
