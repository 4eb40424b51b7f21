// The real controllers of one simulated validator, with shortened periods. Each is a separate process that discovers
// workers by their descriptors and calls them over the network. The driver's state, the number of worker slots,
// outlives them. The fault injector crashes and stalls them; all may lead at once.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "controller/autoscaling_policy.h"
#include "sim/bucket.h"
#include "sim/network.h"

namespace zef::sim {

// The slots of workers, for the driver.
struct WorkerSlots {
  std::function<int()> count;      // to be run
  std::function<void(int)> raise;  // scales up; more than count()
  std::function<void()> end_last;  // stops the last worker and removes its slot
};

class Controllers {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    Bucket& bucket;
  };
  static constexpr Duration suspect_after = std::chrono::seconds(1);
  enum class Command { failover, move, retire };

  // One controller for each site. Those of a pool leave the slots alone.
  Controllers(World world, SimRng rng, WorkerSlots slots, std::vector<Site> sites, int workers_min, int workers_max,
              bool pool);
  Controllers(const Controllers&) = delete;
  Controllers& operator=(const Controllers&) = delete;
  ~Controllers();

  void start();
  [[nodiscard]] std::size_t size() const { return sites_.size(); }
  [[nodiscard]] const std::vector<Site>& sites() const { return sites_; }
  // The first that believes that it leads.
  [[nodiscard]] std::optional<std::size_t> leader() const;
  // The process releases the lease, exits, and restarts after `down`.
  void stop(std::size_t which, Duration down);
  // The process crashes, and restarts after `down`.
  void crash(std::size_t which, Duration down, bool power);
  void stall(std::size_t which, Duration time);
  // Called when a controller starts a command.
  void on_command(std::function<void(std::size_t which, Command)> callback) { on_command_ = std::move(callback); }

 private:
  class Driver;
  class Watched;
  struct Process;
  void start(std::size_t which);
  Task<> exit_after_release(std::size_t which, Duration down);

  World world_;
  SimRng rng_;
  SimExecutor& supervisor_;
  WorkerSlots slots_;
  std::vector<Site> sites_;
  bool pool_;
  controller::AutoscalingPolicy autoscaling_;
  std::function<void(std::size_t, Command)> on_command_;
  std::vector<std::unique_ptr<Process>> processes_;
};

}  // namespace zef::sim
