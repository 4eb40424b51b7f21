// How long things took, for reports and dashboards. Plain values; one thread.
#pragma once

#include <array>
#include <cstdint>

#include "base/executor.h"

namespace zef {

// Count, sum, maximum, and a histogram in powers of two of a microsecond: bucket i counts what took less than 2^i us
// (and at least half of that); the last one takes the rest.
class LatencySummary {
 public:
  static constexpr std::size_t bucket_count = 32;
  void add(Duration latency);
  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] Duration total() const { return total_; }
  [[nodiscard]] Duration max() const { return max_; }
  [[nodiscard]] const std::array<std::uint64_t, bucket_count>& buckets() const { return buckets_; }
  // An upper bound of the quantile (0 < q <= 1), at most twice the true value; zero if nothing was counted.
  [[nodiscard]] Duration quantile(double q) const;

 private:
  std::uint64_t count_ = 0;
  Duration total_{};
  Duration max_{};
  std::array<std::uint64_t, bucket_count> buckets_{};
};

}  // namespace zef
