// What `zef gateway` shares with `zef validator`, which runs a gateway too.
#pragma once

#include "gateway/gateway.h"
#include "protocol/genesis.h"
#include "terminal/command.h"

namespace zef::cli {

// The flags for browsers.
struct WebFlags {
  std::vector<std::string> gateways;
  std::string faucet;
  std::size_t events_max = gateway::Options().events_max;

  void add_to(CLI::App& app);
  // Without a genesis, there is no web UI.
  [[nodiscard]] Result<gateway::PageOptions> page(const protocol::Genesis* genesis) const;
};

}  // namespace zef::cli
