// zef epoch follow: the newcomers of a proposal are brought all that has happened, before they have a vote.
//
// Thread rule: the main thread; blocking.
#pragma once

#include "cli/wallet/session.h"
#include "reconfig/proposal.h"

namespace zef::cli {

// Prints what became of each. `accounts_per_second` 0: as fast as it goes.
[[nodiscard]] Result<terminal::ExitCode> follow_with_newcomers(WalletSession& session, const protocol::NewEpoch& next,
                                                               double accounts_per_second, bool json);

}  // namespace zef::cli
