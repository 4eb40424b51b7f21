// One run of an honest client program: its executor, its connections and the real quorum driver.
//
// Thread rule: the simulation's thread.
#pragma once

#include <memory>
#include <vector>

#include "client/quorum_driver.h"
#include "sim/network.h"

namespace zef::sim {

struct ClientProcess {
  // `validators`: the addresses of the genesis. The rules outlive it.
  ClientProcess(Schedule& schedule, Network& network, Site site, const protocol::Network& rules,
                const std::vector<net::Address>& validators, SimRng random)
      : executor(schedule.make_process()),
        rng(random),
        transport(network.transport(executor, site)),
        quorum(executor, rng, *transport, rules, validators, options()) {}

  // Shorter than the defaults: a query that gets no response costs simulated time.
  static client::DriverOptions options() {
    client::DriverOptions options;
    options.root_cache_entries = 64;
    options.operation_time_max = std::chrono::seconds(10);
    options.answer_time_max = std::chrono::seconds(3);
    options.query_time_max = std::chrono::seconds(2);
    options.busy_time_max = std::chrono::seconds(2);
    return options;
  }

  SimExecutor& executor;  // the owner kills it before it destroys anything else
  SimRng rng;
  std::unique_ptr<net::Transport> transport;
  client::QuorumDriver quorum;
};

}  // namespace zef::sim
