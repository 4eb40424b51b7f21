// How a process waits for another one that uses the same local store. Any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <thread>

namespace zef::store {

// How often a call starts again because a rival interfered. Then it is `unavailable`.
inline constexpr int file_tries_max = 12;

// Grows with each try, from 0, so that slow processes stop interrupting each other.
[[nodiscard]] inline std::chrono::milliseconds wait_at_try(std::chrono::milliseconds first, int tries) {
  constexpr int doublings_max = 5;
  return first * (1 << std::min(tries, doublings_max));
}

// Whether `is_done` became true in time. It is polled, because the other process may be frozen.
template <class Condition>
[[nodiscard]] bool poll_for(std::chrono::milliseconds wait, const Condition& is_done) {
  constexpr std::chrono::microseconds pause_max(2000);
  const auto deadline = std::chrono::steady_clock::now() + wait;
  for (std::chrono::microseconds pause(50); !is_done(); pause = std::min(pause * 2, pause_max)) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(pause);
  }
  return true;
}

}  // namespace zef::store
