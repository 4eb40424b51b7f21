// Numbers as benchmarks and drills report them.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/executor.h"

namespace zef::drills {

[[nodiscard]] inline double in_ms(Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

// To two decimals.
[[nodiscard]] inline double rounded(double value) {
  return static_cast<double>(static_cast<std::int64_t>(value * 100 + 0.5)) / 100;
}

}  // namespace zef::drills
