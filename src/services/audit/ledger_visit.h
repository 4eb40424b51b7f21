// Reads the audited ledger back from the state file, for exports. Thread rule: that of the workspace.
#pragma once

#include "audit/auditor.h"
#include "audit/workspace.h"

namespace zef::audit {

// `order`: the source whose order of arrival the credits keep.
[[nodiscard]] Task<Result<void>> visit_ledger(Workspace& work, SourceId order, LedgerVisitor visitor);

}  // namespace zef::audit
