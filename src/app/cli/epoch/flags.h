// Flags that several `zef epoch` commands share.
#pragma once

#include "cli/wallet/session.h"

namespace zef::cli {

// How to reach the validators.
struct EpochNetworkFlags {
  std::filesystem::path dir;
  std::filesystem::path genesis;
  std::filesystem::path network;

  void add_to(CLI::App& app) {
    app.add_option("--dir", dir, "The folder of a local network");
    app.add_option("--genesis", genesis, "The network's genesis file");
    app.add_option("--network", network, "Where the validators are: the network's network.json");
  }
  [[nodiscard]] WalletFlags files() const {
    WalletFlags flags;
    flags.dir = dir;
    flags.genesis = genesis;
    flags.network = network;
    return flags.with_folder();
  }
};

inline void add_rate_option(CLI::App& app, double& rate) {
  app.add_option("--rate", rate, "Accounts a second; 0: as fast as it goes")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
}

}  // namespace zef::cli
