// Conversions between WallTime and Unix time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/executor.h"

namespace zef {

// Clamps to the years 1970 to 2255, because WallTime overflows in 2262. Use it for times from outside the process.
template <class Unit>
[[nodiscard]] constexpr WallTime from_unix_time(Unit since_1970) {
  return WallTime(std::clamp<Unit>(since_1970, Unit::zero(), std::chrono::seconds(9'000'000'000)));
}

[[nodiscard]] constexpr WallTime from_unix_ms(std::uint64_t ms) {
  return from_unix_time(std::chrono::duration<std::uint64_t, std::milli>(ms));
}

[[nodiscard]] constexpr std::uint64_t to_unix_ms(WallTime time) {
  return static_cast<std::uint64_t>(std::max(time, WallTime()).time_since_epoch() / std::chrono::milliseconds(1));
}

}  // namespace zef
