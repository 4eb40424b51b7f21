// Flags that several `zef epoch` commands share.
#pragma once

#include "setup/peers.h"

namespace zef::cli {

// Of the commands that only query or instruct validators.
struct EpochFlags {
  setup::NetworkFlags network;
  std::filesystem::path file;  // the proposal
  double rate = 0;
  bool json = false;
};

inline void add_rate_option(CLI::App& app, double& rate) {
  app.add_option("--rate", rate, "Rate limit in accounts per second. 0: no limit")->check(CLI::NonNegativeNumber);
}

// The accounts that a sweep or a catch-up could not finish.
codec::Json json_of_left(const auto& accounts) {
  codec::Json list = codec::Json::array();
  for (const auto& one : accounts) list.push_back({{"account", one.account.text()}, {"why", one.why}});
  return list;
}

}  // namespace zef::cli
