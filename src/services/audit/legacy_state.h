// The --resume files of earlier releases. Their audits proved less, so everything is read again; the saved public heads
// and accounts serve to report forks and history that has changed.
//
//   file  = BCS of a list of (URL, audit)
//   audit = "ZEFAUDIT", version 1 to 3 (u16), BCS of its fields, SHA-256 of all before it
//
// Thread rule: that of the workspace.
#pragma once

#include "audit/workspace.h"

namespace zef::audit {

// Replaces such a file atomically with one of the current format; leaves a missing or current one alone.
// Errors: invalid_input (any other file), corrupt, refused (another network), io.
[[nodiscard]] Result<void> migrate_legacy_state(AuditEnvironment environment, const std::filesystem::path& path);

// After the source's newest head was read.
void compare_with_legacy_state(Workspace& work, SourceState& source);

}  // namespace zef::audit
