// The accounts that an epoch would leave behind if it began before the sweep of the current one is complete.
//
// Thread rule: the executor's thread. The driver outlives the task.
#pragma once

#include <set>

#include "client/quorum_driver.h"

namespace zef::reconfig {

struct LeftBehind {
  std::set<protocol::Uid> accounts;
  bool more = false;  // the listing stopped at the limit
};

// The accounts that any member has yet to sweep, at most `limit` from each. Errors: unavailable (no quorum listed them).
[[nodiscard]] Task<Result<LeftBehind>> list_left_behind(client::QuorumDriver& quorum, std::size_t limit);

}  // namespace zef::reconfig
