#include "localnet/fleet_access.h"

#include <fmt/core.h>

#include "daemon/process.h"
#include "localnet/network_directory.h"

namespace zef::localnet {

using namespace terminal;

void FleetFlags::add_to(CLI::App& app) {
  app.add_option("--dir", dir, "Directory of a local network, in place of --store and --tls");
  app.add_option("--validator", validator, "Index of the validator in the local network, counted from 0")
      ->capture_default_str();
  app.add_option("--store", store, "URL of the validator's object store")->check(not_empty());
  app.add_option("--tls", tls,
                 "Directory with the validator's internal CA certificate (ca.pem) and a node certificate");
  app.add_option("--certificate", certificate, "Name of the node certificate in the --tls directory")
      ->capture_default_str();
}

void FleetFlags::add_driver_to(CLI::App& app) {
  app.add_option("--workers-file", workers_file,
                 "File that holds the desired number of workers. --dir supplies it for a local network");
  app.add_option("--stateful-set", stateful_set, "Kubernetes StatefulSet of the workers, in the cluster of this pod");
}

Result<FleetFlags> FleetFlags::completed() const {
  FleetFlags flags = *this;
  if (dir.empty()) return flags;
  ZEF_TRY_ASSIGN(const auto& directory, NetworkDirectory::view(flags.dir));
  if (flags.validator >= directory.settings.validators)
    return fail(ErrorKind::invalid_input, fmt::format("--validator {}: this network has validators 0 to {}",
                                                      flags.validator, directory.settings.validators - 1));
  flags.store = directory.store_url(flags.validator);
  flags.tls = directory.tls_path(flags.validator);
  flags.workers_file = directory.worker_count_path(flags.validator);
  return flags;
}

Result<std::unique_ptr<FleetAccess>> FleetAccess::open(const FleetFlags& given, Tls tls) {
  ZEF_TRY_ASSIGN(const auto& flags, given.completed());
  if (flags.store.empty() || (flags.tls.empty() && tls == Tls::required))
    return invalid_usage("specify a local network with --dir, or a validator with --store and --tls");
  auto access = std::make_unique<FleetAccess>();
  access->title =
      flags.dir.empty() ? flags.store : fmt::format("validator-{} of {}", flags.validator, flags.dir.string());
  ZEF_TRY_ASSIGN(auto& store, store::ServerStore::open(access->loop, access->rng, flags.store));
  access->store = std::move(store);
  ZEF_TRY_ASSIGN(auto& driver, daemon::open_driver(access->loop, flags.workers_file, flags.stateful_set));
  access->driver = std::move(driver);
  if (flags.tls.empty()) return access;
  ZEF_TRY_ASSIGN(auto& internal,
                 attributed_to("--tls", daemon::open_internal(access->loop, flags.tls, flags.certificate)));
  access->internal = std::move(internal);
  access->fleet =
      std::make_unique<controller::Fleet>(access->loop, access->rng, access->store->store(), *access->internal);
  return access;
}

}  // namespace zef::localnet
