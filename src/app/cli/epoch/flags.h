// Flags that several `zef epoch` commands share.
#pragma once

#include "wallet_app/session.h"

namespace zef::cli {

// How to reach the validators.
struct EpochNetworkFlags {
  std::filesystem::path dir;
  std::filesystem::path genesis;
  std::filesystem::path network;

  void add_to(CLI::App& app) {
    app.add_option("--dir", dir, "Directory of a local network, as created by 'zef net up'");
    app.add_option("--genesis", genesis, "Genesis file of the network");
    app.add_option("--network", network, "Path of network.json, which lists the validators' addresses");
  }
  [[nodiscard]] wallet_app::WalletFlags files() const {
    wallet_app::WalletFlags flags;
    flags.dir = dir;
    flags.genesis = genesis;
    flags.network = network;
    return flags.with_directory();
  }
};

// Of the commands that only query or instruct validators.
struct EpochFlags {
  EpochNetworkFlags network;
  std::filesystem::path file;  // the proposal
  double rate = 0;
  bool json = false;
};

inline void add_rate_option(CLI::App& app, double& rate) {
  app.add_option("--rate", rate, "Rate limit in accounts per second. 0: no limit")->check(CLI::NonNegativeNumber);
}

}  // namespace zef::cli
