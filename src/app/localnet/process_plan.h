// What the processes of a local network are started with. Values only.
#pragma once

#include "localnet/network_directory.h"

namespace zef::localnet {

// Ports of this run, one of each kind for each validator; empty: it has no such processes.
struct RunPorts {
  std::vector<std::uint16_t> signers;
  std::vector<std::uint16_t> gateways;
  std::vector<std::uint16_t> controllers;  // of their pages, which gateways pass on to the operator
  std::string faucet_url;                  // the one given in the options, or that of the network's own; may be empty

  // Gateways keep theirs from run to run, as browsers keep a wallet for each address. Errors: io, corrupt.
  [[nodiscard]] static Result<RunPorts> choose(const NetworkDirectory& directory, const LocalNetworkOptions& options);
};

// In the order in which they are stopped.
enum class ProcessKind { faucet, gateway, balancer, controller, worker, signer };

struct ProcessPlan {
  ProcessKind kind;
  std::string name;  // "w0", "balancer"
  std::filesystem::path log;
  std::vector<std::string> arguments;
  std::string program{};  // empty: this one
};

// In the order in which they are started; with as many workers as there may be.
[[nodiscard]] std::vector<ProcessPlan> plan_validator(const NetworkDirectory& directory, std::size_t validator,
                                                      const LocalNetworkOptions& options, const RunPorts& ports);

}  // namespace zef::localnet
