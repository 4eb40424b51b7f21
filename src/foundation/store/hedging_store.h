// Hedged reads: an unusually slow GET is sent a second time, and the first response counts. Distributed stores have a
// long latency tail, and a replay waits for its slowest read.
//
// Only get() is hedged; everything else is passed on. The delay is the 95th percentile of the last reads. At most one
// read in twenty gets a second one, so a store that is uniformly slow sees little more than its usual load.
//
// Thread rule: that of the store inside. Tasks must end, or be dropped, before the wrapper. Wrap it around a
// MeteredStore, which then counts both reads, as the store bills them.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "base/executor.h"
#include "store/forwarding_store.h"

namespace zef::store {

struct HedgeMetrics {
  std::uint64_t reads = 0;
  std::uint64_t second_reads = 0;
  std::uint64_t second_was_first = 0;  // the second one finished first
};

class HedgingStore final : public ForwardingStore {
 public:
  static constexpr std::size_t window = 128;    // reads whose latencies are remembered
  static constexpr std::size_t reads_min = 32;  // before that many nothing is hedged
  static constexpr std::uint64_t one_in = 20;
  static constexpr std::uint64_t range_bytes_max = 128U << 10;  // a longer read is slow because of its size

  HedgingStore(StoreRef inner, Executor& executor) : ForwardingStore(std::move(inner)), executor_(executor) {}

  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range = std::nullopt) override;

  [[nodiscard]] const HedgeMetrics& metrics() const { return metrics_; }
  // After which time a read gets a second one; nothing if too few are known.
  [[nodiscard]] std::optional<Duration> delay() const;

 private:
  struct Race;
  Task<void> run(Race& race, std::string key, std::optional<Range> range, bool second);
  void note(Duration latency);

  Executor& executor_;
  std::array<Duration, window> latencies_{};
  std::uint64_t noted_ = 0;
  HedgeMetrics metrics_;
};

}  // namespace zef::store
