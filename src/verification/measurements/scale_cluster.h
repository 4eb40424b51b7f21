// The workers of one validator on one thread, each with a virtual core of its own, for `zef_measure bench scale`.
//
// The workers are the real ones, with an event loop each, loopback TCP and mutual TLS. Time is virtual and advances in
// small steps. A worker whose turn takes t of CPU time gets no further turn for t of virtual time, so its batches and
// timers behave as on a dedicated core, however many workers there are and whatever else the machine runs. The store is
// in memory, with a latency in virtual time. The workers still share the CPU's caches, which counts against many workers.
//
// Thread rule: one thread, outside any loop's turn.
#pragma once

#include <filesystem>
#include <memory>
#include <vector>

#include "crypto/keys.h"
#include "net/loop.h"
#include "store/memory_store.h"
#include "worker/worker.h"

namespace zef::measurements {

// Sums over all workers, since their start.
struct ScaleCounters {
  double cpu_us = 0;
  double signatures_verified = 0, queries = 0, peer_messages = 0, ticks = 0, puts = 0;
};

class ScaleCluster {
 public:
  static constexpr Duration store_latency = std::chrono::milliseconds(1);

  // The workers are those of validator 0. All arguments must outlive the cluster.
  ScaleCluster(const protocol::Genesis& genesis, const crypto::SigningKey& key, Rng& rng);
  ~ScaleCluster();

  // Returns when all workers serve and know each other. `tls_directory` receives their certificates.
  [[nodiscard]] Result<void> start(std::size_t workers, const std::filesystem::path& tls_directory);
  // Advances virtual time by one step, and gives each worker that is not busy one turn.
  void step();
  // Steps until all effects are acknowledged, and returns the validator's totals.
  [[nodiscard]] Result<protocol::Totals> settle();

  [[nodiscard]] MonotonicTime now() const { return clock_.time; }
  [[nodiscard]] std::size_t size() const { return cores_.size(); }
  [[nodiscard]] const worker::Worker& worker(std::size_t index) const;
  [[nodiscard]] ScaleCounters counters() const;

 private:
  struct VirtualClock final : Clock {
    [[nodiscard]] MonotonicTime now() const override { return time; }
    [[nodiscard]] WallTime wall_now() const override { return began + time.time_since_epoch(); }
    MonotonicTime time{};
    WallTime began = std::chrono::system_clock::now();
  };
  struct Core;
  [[nodiscard]] Result<void> add_worker(const std::string& name, const std::filesystem::path& tls_directory);
  void idle_for(Duration time);

  const protocol::Genesis& genesis_;
  const crypto::SigningKey& key_;
  Rng& rng_;
  VirtualClock clock_;
  std::shared_ptr<store::MemoryState> bucket_ = std::make_shared<store::MemoryState>();
  std::vector<std::unique_ptr<Core>> cores_;
};

}  // namespace zef::measurements
