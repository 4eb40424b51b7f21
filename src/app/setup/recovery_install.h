// Creates the store of a recovery's key, and points the validator's configuration at both. Each step is idempotent.
//
// Thread rule: the main thread; blocking.
#pragma once

#include "setup/peers.h"
#include "setup/recovery_record.h"

namespace zef::setup {

// K2. Initialises the store and its anchor. Once `record` shows that this is done, it only checks the store's id.
[[nodiscard]] Result<void> install_store(const ValidatorDirectory& directory, Peers& peers, RecoveryRecord& record);

// Keeps the operator's other settings and comments, and saves the old file as zef.before-recovery-N.toml.
[[nodiscard]] Result<void> install_configuration(const ValidatorDirectory& directory, const RecoveryRecord& record);

}  // namespace zef::setup
