// The controller's view of the reports that workers send every second. Plain values; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/executor.h"
#include "ledger/objects/ids.h"

namespace zef::controller {

using ledger::WorkerId;
using protocol::ShardId;

struct ShardLoad {
  ShardId shard;
  double load = 0;          // CPU seconds per second, over the worker's last period
  std::uint64_t bytes = 0;  // estimated size of its state
};

struct WorkerReport {
  WorkerId worker;
  std::string name;           // "w0", "w1", ...; the number is its ordinal for the driver
  std::uint64_t counter = 0;  // increments with every report; if it stops, the worker has stalled
  double cores = 1;           // CPU seconds per second that it may use
  std::vector<ShardLoad> shards;
  Duration log_backlog{};     // age of the oldest record that has not been sent to the store
  Duration flush_interval{};  // the intended batching delay
  bool draining = false;      // gives up its shards and accepts none, for any reason
  bool retiring = false;      // drains because a controller is scaling down, so it will not be restarted
};

// A worker that cannot serve any more, by stronger evidence than silence.
struct GoneWorker {
  WorkerId worker;
  bool sealed = false;  // or cut off from the store; else nothing listens at its address, or another worker does
};

// The owner of each of the 1024 shards; zeros: none yet.
using ShardOwners = std::vector<WorkerId>;

}  // namespace zef::controller
