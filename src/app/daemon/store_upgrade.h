// The upgrade of a store as commands run it. Thread rule: one thread; blocking.
#pragma once

#include <string>

#include "daemon/server_flags.h"
#include "daemon/store_guard.h"

namespace zef::daemon {

// Upgrades a local directory's layout and the store's objects (upgrade/upgrade.h), unless the store lacks the pinned id.
// `anchor` may be empty. Returns whether any object was outdated.
[[nodiscard]] Result<bool> upgrade_store(const StoreFlags& flags, const StoreGuard& guard, const std::string& anchor);

}  // namespace zef::daemon
