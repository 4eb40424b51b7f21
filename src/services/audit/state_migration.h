// Migrates a state file of format 4, which release cdf46f1 wrote. Earlier formats: legacy_state.h.
// Thread rule: that of the file.
#pragma once

#include "audit/state/state_file.h"

namespace zef::audit {

// Rewrites the records within the file's open transaction. A failure is kept in its status. `seats`: of the genesis.
void migrate_format_4(StateFile& file, std::size_t seats);

}  // namespace zef::audit
