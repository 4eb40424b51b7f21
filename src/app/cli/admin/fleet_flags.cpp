#include "cli/admin/fleet_flags.h"

#include "daemon/anchor_setup.h"
#include "localnet/network_directory.h"

namespace zef::cli {

using namespace inspection;
using namespace terminal;

void add_fleet_flags(CLI::App& app, FleetFlags& flags) {
  app.add_option("--dir", flags.dir, "Directory of a local network, in place of --store and --tls");
  app.add_option("--validator", flags.validator, "Index of the validator in the local network, counted from 0");
  add_nonempty(app, "--store", flags.store, "URL of the validator's object store");
  app.add_option("--tls", flags.tls,
                 "Directory with the validator's internal CA certificate (ca.pem) and a node certificate");
  app.add_option("--certificate", flags.certificate, "Name of the node certificate in the --tls directory");
}

Result<FleetFlags> with_local_paths(FleetFlags flags) {
  if (flags.dir.empty()) return flags;
  ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(flags.dir, flags.validator));
  flags.store = directory.store_url(flags.validator);
  flags.tls = directory.tls_path(flags.validator);
  flags.workers_file = directory.worker_count_path(flags.validator);
  return flags;
}

void add_known_conflicts_option(CLI::App& app, std::uint64_t& count) {
  add_ranged(app, "--known-conflicts", count, 0, 1'000'000'000,
             "Number of cases of equivocation that the operators have dealt with. The evidence is permanent, so only "
             "further cases are a failure");
}

void add_inspection_flags(CLI::App& app, InspectionFlags& flags) {
  add_fleet_flags(app, flags);
  app.add_option("--genesis", flags.genesis,
                 "Genesis file of the network. With --network, all validators are probed. Default: the file in --dir");
  app.add_option(
      "--network", flags.network,
      "Path of network.json, which lists the validators' addresses. Needs --genesis. Default: the file in --dir");
  app.add_option(
      "--url", flags.url,
      "HTTP or HTTPS address of a 'zef validator' process, whose /readyz is read. Default: the metrics address "
      "that the process recorded in its store");
  daemon::add_anchor_option(app, flags.anchor);
  daemon::add_rollback_risk_flag(app, flags.accept_rollback_risk);
  add_known_conflicts_option(app, flags.known_conflicts);
  add_json_flag(app, flags.json);
}

Result<void> complete_flags(InspectionFlags& flags) {
  if (!flags.url.empty() && !flags.url.starts_with("http://") && !flags.url.starts_with("https://"))
    return invalid_usage("--url: expected an address that starts with http:// or https://");
  ZEF_TRY_SET(static_cast<FleetFlags&>(flags), with_local_paths(flags));
  if (flags.store.empty())
    return invalid_usage("specify a local network with --dir, or a validator with --store or --config");
  if (flags.dir.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(flags.dir));
  flags.accept_rollback_risk = true;  // like the workers of a local network
  if (flags.genesis.empty()) flags.genesis = directory.genesis_path();
  if (flags.network.empty()) flags.network = directory.network_path();
  return {};
}

Result<std::vector<NamedStore>> named_stores(const std::filesystem::path& dir, std::optional<std::uint64_t> validator,
                                             const std::string& url) {
  if (dir.empty() == url.empty())
    return invalid_usage("specify either a local network with --dir or a validator's store with --store");
  if (dir.empty()) return std::vector<NamedStore>{{"", url, {}}};
  ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(dir, validator));
  std::vector<NamedStore> stores;
  for (std::uint64_t i = 0; i < directory.settings.validators; ++i)
    if (validator.value_or(i) == i)
      stores.push_back({fmt::format("validator-{}", i), directory.store_url(i), directory.log_spool_path(i)});
  return stores;
}

}  // namespace zef::cli
