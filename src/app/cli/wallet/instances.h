// Shared by the commands for swaps and settlements: instances.cpp (propose, status) and instance_decision.cpp.
#pragma once

#include "cli/wallet/account_names.h"
#include "cli/wallet/orders.h"
#include "wallet_app/instance_text.h"

namespace zef::cli {

struct InstanceFlags : wallet_app::WalletFlags {
  bool swap = true;
  std::string instance, mine, payer;
  std::vector<std::string> others, legs, accounts;
  std::string at_least = "0";
  std::uint64_t seconds = 60;
  bool yes = false;
  bool no_wait = false;
  bool new_account = false;
  bool offline = false;
  OrderOptions order;

  Result<void> replace_names(AccountNames names);
  // The flags that name the wallet, to be pasted after the next command.
  [[nodiscard]] std::string as_given() const;
};

Result<terminal::ExitCode> accept_instance(const InstanceFlags& flags);
Result<terminal::ExitCode> abort_instance(const InstanceFlags& flags);

}  // namespace zef::cli
