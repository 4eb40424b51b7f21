// Tells whether two requests of an earlier epoch bind an account (E5), without a key, a vote or a migration. An account's
// state shows such a pair as one pending request. Internal. Thread rule: the executor's thread.
#pragma once

#include <string>

#include "client/quorum_driver.h"

namespace zef::client {

// `possible`: the account has a bound, and the members whose standings could rule out a pair do not respond.
enum class PairBound { no, possible, certain };

// For display only: a faulty member's standing can change the result. The driver outlives the task.
[[nodiscard]] Task<PairBound> read_pair_bound(QuorumDriver& quorum, AccountSummary found);

[[nodiscard]] std::string pair_bound_text(const Uid& account, SequenceNumber at, bool is_shared);

}  // namespace zef::client
