// Explains the requests that are not in the audited ledger: which source waits for what, and which sources conflict.
// Thread rule: that of the workspace.
#pragma once

#include "audit/workspace.h"

namespace zef::audit {

// Of one source.
struct WaitingRequests {
  std::uint64_t requests = 0;
  std::uint64_t unconfirmed = 0;     // of those
  std::uint64_t overdrawn = 0;       // accounts
  std::uint64_t since = UINT64_MAX;  // the first head that has one
};

struct OutsideLedger {
  std::map<SourceId, WaitingRequests> by_source;
  std::uint64_t unconfirmed = 0;  // for each account, the most that one source has
  std::vector<SourceConflict> conflicts;
};

// After the ledger has settled.
[[nodiscard]] OutsideLedger explain_waiting(Workspace& work);

}  // namespace zef::audit
