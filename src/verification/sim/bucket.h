// The object store of one simulated validator; its contents survive process crashes. Requests and responses are delayed
// separately, and a request in flight takes effect even if its sender dies.
//
// Faults: requests lost before or after they took effect, writes that take effect long after their timeout, throttling,
// outages, latency. Thread rule: the simulation's thread. A bucket outlives its stores.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "sim/random.h"
#include "sim/schedule.h"
#include "store/memory_store.h"

namespace zef::sim {

// Rates per million requests.
struct BucketFaultRates {
  std::uint64_t lost_before = 0;  // ambiguous; it never happened
  std::uint64_t lost_after = 0;   // ambiguous; it happened
  std::uint64_t late = 0;         // ambiguous; a write happens between late_min and late_max later
  std::uint64_t throttled = 0;    // 503, or 409: it never happened
  std::uint64_t unavailable = 0;  // it never happened
  Duration delay_min = std::chrono::milliseconds(2);
  Duration delay_max = std::chrono::milliseconds(12);
  Duration late_min = std::chrono::milliseconds(1);
  Duration late_max = std::chrono::seconds(8);
};

class Bucket {
 public:
  Bucket(Schedule& schedule, SimRng rng)
      : rng_(rng), machine_(schedule.make_process()), state_(std::make_shared<store::MemoryState>()) {}

  [[nodiscard]] std::unique_ptr<store::ObjectStore> open(SimExecutor& process);
  void set_fault_rates(const BucketFaultRates& fault_rates) { fault_rates_ = fault_rates; }
  // Called when an object is created.
  void on_created(std::function<void(const std::string& key, ByteView bytes)> callback) {
    on_created_ = std::move(callback);
  }
  // Called after each write or deletion that reached the bucket, whatever its outcome.
  void on_written(std::function<void(const std::string& key)> callback) { on_written_ = std::move(callback); }
  // Drops all further requests of this process.
  void cut_off(const SimExecutor& process) { cut_off_.insert(&process); }
  // For the keys of the anchor: an outage for all processes, and refused writes for one.
  enum class Outage { none, writes, all };
  void set_anchor_outage(Outage outage) { anchor_outage_ = outage; }
  void deny_anchor_writes(const SimExecutor& process) { denied_.insert(&process); }
  [[nodiscard]] store::MemoryState& state() { return *state_; }
  [[nodiscard]] std::uint64_t faults() const { return faults_; }

 private:
  friend class BucketStore;
  enum class Fault { none, lost_before, lost_after, late, throttled, unavailable, denied };
  Fault draw(bool writes);
  Fault fault_for(const SimExecutor& process, bool of_anchor, bool writes);
  auto written(const std::string& key, auto outcome) {
    if (on_written_) on_written_(key);
    return outcome;
  }

  SimRng rng_;
  SimExecutor& machine_;  // never dies
  std::shared_ptr<store::MemoryState> state_;
  BucketFaultRates fault_rates_;
  std::function<void(const std::string&, ByteView)> on_created_;
  std::function<void(const std::string&)> on_written_;
  std::set<const SimExecutor*> cut_off_;
  std::set<const SimExecutor*> denied_;
  Outage anchor_outage_ = Outage::none;
  std::uint64_t faults_ = 0;
};

}  // namespace zef::sim
