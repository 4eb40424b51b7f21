#include "base/latency_summary.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace zef {

void LatencySummary::add(Duration latency) {
  latency = std::max(latency, Duration::zero());
  ++count_;
  total_ += latency;
  max_ = std::max(max_, latency);
  const auto us = static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(latency).count());
  ++buckets_[std::min<std::size_t>(static_cast<std::size_t>(std::bit_width(us)), bucket_count - 1)];
}

Duration LatencySummary::quantile(double q) const {
  if (count_ == 0) return {};
  const auto rank = std::max<std::uint64_t>(1, static_cast<std::uint64_t>(std::ceil(q * static_cast<double>(count_))));
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i + 1 < bucket_count; ++i) {
    seen += buckets_[i];
    if (seen >= rank) return std::min<Duration>(max_, std::chrono::microseconds(std::uint64_t{1} << i));
  }
  return max_;
}

}  // namespace zef
