#include "localnet/network_text.h"

#include <fmt/core.h>

#include "terminal/command.h"

namespace zef::localnet {

using namespace terminal;

std::string network_table(const LocalNetwork& network) {
  TextTable table({{"validator"}, {"address"}, {"balancer pid", true}, {"controller pid", true}, {"workers"}});
  std::string gateways;
  for (const ValidatorView& validator : network.validators()) {
    std::string workers;
    for (const ProcessView& worker : validator.workers)
      workers += fmt::format("{}{} (pid {})", workers.empty() ? "" : ", ", worker.name, worker.pid);
    table.add({validator.name, validator.address, fmt::format("{}", validator.balancer.pid),
               fmt::format("{}", validator.controller.pid), workers});
    if (validator.gateway)
      gateways += fmt::format("{} http://{}", gateways.empty() ? "\nweb wallet and HTTP API:" : ",",
                              validator.gateway->address);
  }
  if (gateways.empty()) return table.text();
  return table.text() + gateways +
         fmt::format("\nconnect a wallet with: --network http://{} --id {}",
                     network.validators().front().gateway->address, network.network().id.hex()) +
         fmt::format("\noperator token for the web UI: {}\n", network.directory().operator_token_path().string());
}

codec::Json network_json(const LocalNetwork& network) {
  codec::Json validators = codec::Json::array();
  for (const ValidatorView& validator : network.validators()) {
    codec::Json workers = codec::Json::array();
    for (const ProcessView& worker : validator.workers)
      workers.push_back(
          {{"name", worker.name}, {"pid", worker.pid}, {"address", worker.address}, {"metrics", worker.metrics}});
    validators.push_back({{"name", validator.name},
                          {"address", validator.address},
                          {"balancer_pid", validator.balancer.pid},
                          {"controller_pid", validator.controller.pid},
                          {"balancer_metrics", validator.balancer.metrics},
                          {"controller_metrics", validator.controller.metrics},
                          {"workers", std::move(workers)}});
    if (validator.gateway) validators.back()["gateway"] = "http://" + validator.gateway->address;
  }
  codec::Json json = {{"ready", true},
                      {"dir", network.dir().string()},
                      {"network", network.network().id.hex()},
                      {"genesis", network.directory().genesis_path().string()},
                      {"network_file", network.directory().network_path().string()},
                      {"passphrase_file", network.directory().passphrase_path().string()},
                      {"accounts", network.settings().accounts},
                      {"new", network.is_new()},
                      {"validators", std::move(validators)}};
  if (const ValidatorView first = network.validators().front(); first.gateway) {
    json["gateway"] = "http://" + first.gateway->address;
    json["operator_token_file"] = network.directory().operator_token_path().string();
  }
  if (!network.faucet_url().empty()) json["faucet"] = network.faucet_url();
  if (network.settings().wallet) json["wallet"] = network.directory().wallet_path().string();
  return json;
}

std::string scrape_targets(const std::vector<ValidatorView>& validators) {
  codec::Json groups = codec::Json::array();
  for (const ValidatorView& validator : validators) {
    codec::Json targets = codec::Json::array();
    const auto add = [&](const ProcessView& process) {
      if (!process.metrics.empty()) targets.push_back(process.metrics);
    };
    add(validator.balancer);
    add(validator.controller);
    if (validator.gateway) add(*validator.gateway);
    for (const ProcessView& worker : validator.workers) add(worker);
    groups.push_back({{"targets", std::move(targets)}, {"labels", {{"validator", validator.name}}}});
  }
  return groups.dump(2) + "\n";
}

}  // namespace zef::localnet
