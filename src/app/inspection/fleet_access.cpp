#include "inspection/fleet_access.h"

#include <fmt/core.h>

#include "daemon/process.h"

namespace zef::inspection {

using namespace terminal;

Result<std::unique_ptr<FleetAccess>> FleetAccess::open(const FleetFlags& flags, Tls tls) {
  if (flags.store.empty() || (flags.tls.empty() && tls == Tls::required))
    return invalid_usage("specify a local network with --dir, or a validator with --store and --tls");
  auto access = std::make_unique<FleetAccess>();
  access->title =
      flags.dir.empty() ? flags.store : fmt::format("validator-{} of {}", flags.validator, flags.dir.string());
  ZEF_TRY_SET(access->store, store::ServerStore::open(access->loop, access->rng, flags.store));
  ZEF_TRY_SET(access->driver, daemon::open_driver(access->loop, flags.workers_file, flags.stateful_set));
  if (flags.tls.empty()) return access;
  ZEF_TRY_SET(access->internal,
              attributed_to("--tls", daemon::open_internal(access->loop, flags.tls, flags.certificate)));
  access->fleet =
      std::make_unique<controller::Fleet>(access->loop, access->rng, access->store->store(), *access->internal);
  return access;
}

}  // namespace zef::inspection
