#include "localnet/process_plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "codec/json.h"
#include "files/files.h"
#include "localnet/ports.h"
#include "net/system_rng.h"
#include "terminal/command.h"

namespace zef::localnet {
namespace {

using Words = std::vector<std::string>;
using Ports = std::vector<std::uint16_t>;

// Those in the file; nothing if there is none.
Result<Ports> kept_ports(const std::filesystem::path& path, std::size_t count) {
  if (!terminal::path_exists(path)) return Ports();
  constexpr std::uint64_t bytes_max = 4096;
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, bytes_max));
  const codec::Json json = codec::parse_json(as_text(text)).value_or(codec::Json());
  const bool good = json.is_array() && json.size() == count && std::ranges::all_of(json, [](const auto& port) {
                      return port.is_number_unsigned() && port.template get<std::uint64_t>() <= UINT16_MAX;
                    });
  if (good) return json.get<Ports>();
  return fail(ErrorKind::corrupt, fmt::format("{} is not a list of {} ports; remove the file to have new ports chosen",
                                              path.string(), count));
}

std::string loopback(std::uint16_t port) { return fmt::format("127.0.0.1:{}", port); }

// One validator, for one run.
struct Planner {
  const NetworkDirectory& directory;
  std::size_t index;
  const LocalNetworkOptions& options;
  const RunPorts& ports;
  const LocalNetworkSettings& settings = directory.settings;

  [[nodiscard]] ProcessPlan plan(ProcessKind kind, const std::string& name,
                                 std::initializer_list<Words> arguments) const {
    ProcessPlan made{kind, name, directory.log_path(index, name), {}, options.program};
    for (const Words& part : arguments) made.arguments.insert(made.arguments.end(), part.begin(), part.end());
    return made;
  }
  [[nodiscard]] Words with_store() const {
    return {"--store",         directory.store_url(index),
            "--store-threads", std::to_string(settings.store_threads),
            "--log-spool",     directory.log_spool_path(index).string(),
            "--log-level",     options.log_level};
  }
  [[nodiscard]] Words with_key() const {
    return {"--key", directory.key_path(index).string(), "--passphrase-file", directory.passphrase_path().string()};
  }
  [[nodiscard]] Words with_network() const {
    return {"--genesis", directory.genesis_path().string(), "--tls", directory.tls_path(index).string()};
  }
  [[nodiscard]] std::string balancer_address() const { return directory.endpoints.validators[index].address; }

  [[nodiscard]] ProcessPlan balancer() const {
    return plan(ProcessKind::balancer, "balancer", {{"balancer", "--listen", balancer_address()}, with_store()});
  }

  [[nodiscard]] ProcessPlan controller() const {
    const Words workers = {"--workers-file", directory.worker_count_path(index).string(),
                           "--workers-min",  std::to_string(settings.workers),
                           "--workers-max",  std::to_string(settings.workers_max),
                           "--network",      directory.network_path().string()};
    // Reading a local store is free, so the costs can be refreshed often.
    const Words costs = directory.store_url(index).starts_with("file:") ? Words{"--costs-ms", "10000"} : Words();
    const Words pages = ports.controllers.empty() ? Words() : Words{"--metrics", loopback(ports.controllers[index])};
    const Words gateway_url =
        ports.gateways.empty() ? Words() : Words{"--gateway-url", "http://" + loopback(ports.gateways[index])};
    return plan(ProcessKind::controller, "controller",
                {{"controller", "--accept-rollback-risk"},
                 with_network(),
                 workers,
                 costs,
                 pages,
                 gateway_url,
                 with_store(),
                 options.controller_flags});
  }

  [[nodiscard]] ProcessPlan signer() const {
    const Words listen = {"--listen", loopback(ports.signers[index])};
    // The commands with --dir hold the validator's key, and permit its votes on epochs with it.
    const Words approver = {"--approver", directory.genesis.validators[index].public_key.hex()};
    return plan(ProcessKind::signer, "signer",
                {{"signer"}, with_network(), listen, with_store(), with_key(), approver});
  }

  [[nodiscard]] ProcessPlan gateway() const {
    return plan(ProcessKind::gateway, "gateway",
                {{"gateway", "--listen", loopback(ports.gateways[index]), "--balancer", balancer_address()},
                 Words{"--controller", "http://" + loopback(ports.controllers[index])},
                 Words{"--operator-token-file", directory.operator_token_path().string()},
                 {"--log-level", options.log_level, "--genesis", directory.genesis_path().string()},
                 ports.faucet_url.empty() ? Words() : Words{"--faucet", ports.faucet_url},
                 options.gateway_flags});
  }

  [[nodiscard]] ProcessPlan worker(std::size_t number) const {
    const std::string name = directory.worker_name(number);
    Words own = {
        "--name", name, "--listen", "127.0.0.1:0", "--internal-listen", "127.0.0.1:0", "--accept-rollback-risk"};
    const Words periods = {"--fee-period-ms",       std::to_string(settings.fee_period_ms),
                           "--flush-delay-ms",      std::to_string(settings.flush_delay_ms),
                           "--checkpoint-every-ms", std::to_string(settings.checkpoint_every_ms)};
    const Words publish = options.publish ? Words{"--publish-every-ms", "3000"} : Words();
    const Words comes_later = directory.is_newcomer(index) ? Words{"--newcomer"} : Words();
    const Words key = ports.signers.empty() ? with_key() : Words{"--signer", loopback(ports.signers[index])};
    return plan(
        ProcessKind::worker, name,
        {{"worker"}, with_network(), own, periods, comes_later, publish, with_store(), key, options.worker_flags});
  }
};

}  // namespace

Result<RunPorts> RunPorts::choose(const NetworkDirectory& directory, const LocalNetworkOptions& options) {
  const std::size_t validators = directory.settings.validators;
  RunPorts ports;
  ports.faucet_url = options.faucet;
  if (!options.signer && !options.gateway && !options.own_faucet) return ports;
  ZEF_TRY_ASSIGN(auto& kept, options.gateway ? kept_ports(directory.gateways_path(), validators) : Ports());
  // The network's own processes do not listen yet, so their ports look free.
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(auto& found, free_ports(5 * validators + 1, rng));
  std::erase_if(found, [&](std::uint16_t port) {
    return std::ranges::find(kept, port) != kept.end() ||
           std::ranges::find(directory.endpoints.validators, loopback(port), &client::Endpoint::address) !=
               directory.endpoints.validators.end();
  });
  const auto take = [&found, validators] {
    std::vector<std::uint16_t> some(found.end() - static_cast<std::ptrdiff_t>(validators), found.end());
    found.resize(found.size() - validators);
    return some;
  };
  if (options.own_faucet && options.faucet.empty()) ports.faucet_url = "http://" + loopback(found.front());
  if (options.signer) ports.signers = take();
  if (!options.gateway) return ports;
  ports.controllers = take();
  ports.gateways = kept.empty() ? take() : std::move(kept);
  ZEF_TRY(files::write_file(directory.gateways_path(), as_bytes(codec::Json(ports.gateways).dump() + "\n")));
  return ports;
}

std::vector<ProcessPlan> plan_validator(const NetworkDirectory& directory, std::size_t validator,
                                        const LocalNetworkOptions& options, const RunPorts& ports) {
  const Planner planner{.directory = directory, .index = validator, .options = options, .ports = ports};
  std::vector<ProcessPlan> plans{planner.balancer(), planner.controller()};
  if (!ports.signers.empty()) plans.push_back(planner.signer());
  if (!ports.gateways.empty()) plans.push_back(planner.gateway());
  for (std::size_t i = 0; i < directory.settings.workers_max; ++i) plans.push_back(planner.worker(i));
  return plans;
}

}  // namespace zef::localnet
