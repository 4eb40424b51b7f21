// Reads the certified operations of a served account. Thread rule: the loop's thread.
#pragma once

#include "wallet/session.h"

namespace zef::shop {

inline constexpr std::uint64_t operations_at_once = 256;

// Returns consecutive requests from `first` on and before `end`: 1 to `operations_at_once` from the wallet, or else a page from
// the validators. unavailable: retry.
[[nodiscard]] Task<client::Outcome<std::vector<protocol::Request>>> read_operations(wallet::Session& session,
                                                                                    protocol::Uid account,
                                                                                    std::uint64_t first,
                                                                                    std::uint64_t end);

}  // namespace zef::shop
