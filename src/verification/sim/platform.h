// A hosting platform that runs one validator as a single process (worker/on_demand.h). It starts an instance when a query
// finds none, and, while it is rough, stops, kills, freezes and doubles instances, disturbs their clocks, and gives some a
// store that ignores conditions. The validator's balancer stays a process of its own, and finds the instance in the map.
//
// It checks what only it can see: no write before the probe has passed, no request at rest, no visit of a replaced worker
// after a pause that a clock shows, and no takeover by a loser before its back-off has passed.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "sim/bucket.h"
#include "sim/journal.h"
#include "sim/network.h"
#include "worker/on_demand.h"

namespace zef::sim {

class Platform {
 public:
  // All outlive it.
  struct World {
    Schedule& schedule;
    Network& network;
    Site site;
    Bucket& bucket;
    Journal& journal;
    const protocol::Genesis& genesis;
    const crypto::SigningKey& key;
    std::string name;  // "validator 2"
    std::function<worker::WorkerOptions(SimExecutor&, SimRng&)> options;
    std::function<void()> on_awake;
  };
  Platform(World world, SimRng rng);
  ~Platform();

  void start() { scope_.spawn(run()); }
  // While it is not rough, it keeps one instance awake.
  void set_rough(bool rough) { rough_ = rough; }
  // A query has reached the validator.
  void query();

  // ---- faults of the newest instance
  void kill(Duration down);
  void freeze(Duration time);
  void add_instance();
  void jump_clocks(Duration by);
  void correct_slow_clocks();

  // The worker, if there is only one and it serves; else nullptr.
  [[nodiscard]] const worker::Worker* only_worker() const;

 private:
  struct Instance;
  Task<> run();
  void strike();
  void terminate(Instance& instance);
  void remove(Instance& instance);
  void send_visit(Instance& instance, std::optional<ledger::WorkerId> frozen = std::nullopt);
  Task<> start_instance(Instance& instance);
  Task<> stop_instance(Instance& instance);
  Task<> visit(Instance& instance, std::optional<ledger::WorkerId> frozen);
  [[nodiscard]] bool is_active(const ledger::WorkerId& worker) const;

  World world_;
  SimRng rng_;
  SimExecutor& machine_;
  std::vector<std::unique_ptr<Instance>> instances_;  // the newest last
  MonotonicTime quiet_until_{};                       // no query reaches an instance before
  bool rough_ = false;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::sim
