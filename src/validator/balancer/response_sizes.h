// Predicts the size of a response from recent responses to the same kind of query. The largest possible size would be
// useless: a refusal that describes an instance can have megabytes, and usually has a few hundred bytes.
//
// Pure; one thread.
#pragma once

#include <algorithm>
#include <array>

#include "balancer/route.h"

namespace zef::balancer {

class ResponseSizes {
 public:
  // `kind`: an index of protocol::Query.
  [[nodiscard]] std::size_t expected(std::size_t kind) const {
    return std::max(averages_.at(kind), echoes_stored_values(kind) ? echo_bytes_min : 1);
  }
  // The average rises faster than it falls, so that small responses cannot hide large ones among them.
  void add(std::size_t kind, std::size_t bytes) {
    std::size_t& average = averages_.at(kind);
    average = bytes > average ? average + (bytes - average) / 4 : average - (average - bytes) / 32;
  }

 private:
  // Bounds the first burst, which is admitted before any of its responses is seen.
  static constexpr std::size_t echo_bytes_min = 4U << 10;

  std::array<std::size_t, std::variant_size_v<protocol::Query>> averages_{};
};

}  // namespace zef::balancer
