// Who is to get money, asked before anything is signed: what goes to a closed account is destroyed, and what goes to
// one that nobody opens stays out of everybody's reach.
#pragma once

#include <vector>

#include "cli/wallet/session.h"

namespace zef::cli {

struct RecipientFlags {
  bool new_account = false;
  void add_to(CLI::App& app);
};

// Tells why these accounts cannot or should not be paid; nothing if they can.
[[nodiscard]] std::optional<terminal::ExitCode> refuse_recipients(WalletSession& session,
                                                                  std::vector<protocol::Uid> recipients,
                                                                  const RecipientFlags& flags, bool json);

}  // namespace zef::cli
