// The output of --dry-run for commands that pay. Thread rule: the main thread.
#pragma once

#include "wallet_app/session.h"

namespace zef::cli {

struct DryRun {
  protocol::Uid account;  // that pays
  std::string what;       // "pays 500 to account 1"
  protocol::Balance fee = 0;
  protocol::Balance total = 0;  // amounts and fee
  protocol::Balance balance = 0;
  std::optional<protocol::Amount> fee_max;
  std::string note{};  // further lines of the text
};

// Returns `failed` if the payment would be refused.
terminal::ExitCode print_dry_run(const wallet_app::WalletFlags& flags, wallet_app::WalletSession& session,
                                 const DryRun& run);
// For a reference that is in use. `same`: `before` is the payment that was asked for.
terminal::ExitCode print_earlier(const wallet_app::WalletFlags& flags, const protocol::Request& before, bool same);

}  // namespace zef::cli
