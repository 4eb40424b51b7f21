#include "daemon/store_upgrade.h"

#include "daemon/anchor_setup.h"
#include "daemon/store_access.h"
#include "ledger/objects/objects.h"
#include "store/file_markers.h"
#include "store/open_store.h"
#include "store/public_store.h"
#include "upgrade/upgrade.h"

namespace zef::daemon {
namespace {

// A new layout stops the processes that use the directory, so the store is identified first, by reading files alone.
Result<void> upgrade_layout(StoreAccess& access, const std::string& url, const StoreGuard& guard) {
  const auto directory = store::directory_of_store(url);
  if (!directory) return {};
  const auto files = store::open_public_store(access.loop, access.rng, *directory, "");
  if (!files) return {};  // opening the store reports why
  ZEF_TRY(access.run(guard.check_pin(**files)));
  ZEF_TRY_ASSIGN(const auto& identity, access.run(ledger::get_object(**files, ledger::network_key())));
  ZEF_TRY_ASSIGN(const auto& map, access.run(ledger::get_object(**files, ledger::group_key(0))));
  if (!identity && !map) return {};  // the upgrade reports that this is no store
  return store::upgrade_directory(url);
}

}  // namespace

Result<bool> upgrade_store(const StoreFlags& flags, const StoreGuard& guard, const std::string& anchor) {
  StoreAccess access;
  ZEF_TRY(check_anchor_url(anchor, flags.url));
  ZEF_TRY(upgrade_layout(access, flags.url, guard));
  ZEF_TRY(access.reach(flags.url, flags.threads));
  ZEF_TRY(access.run(guard.check_pin(*access.server)));
  if (!anchor.empty()) {
    ZEF_TRY(attach_anchor(access.loop, access.rng, *access.server, anchor));
    ZEF_TRY(
        access.run(admit_anchored(access.loop, access.rng, *access.server, {.accepts_risk = true})));  // signs nothing
  }
  return access.run(upgrade::upgrade_store(access.loop, access.store(), access.rng));
}

}  // namespace zef::daemon
