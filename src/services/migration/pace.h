// Limits the rate at which concurrent tasks start.
// Thread rule: the executor's thread.
#pragma once

#include <algorithm>

#include "base/executor.h"
#include "base/task.h"

namespace zef::migration {

class Pace {
 public:
  // A rate of 0 means no limit.
  Pace(Executor& executor, double per_second) : executor_(executor), per_second_(per_second) {}

  Task<void> turn() { return turns(1); }
  Task<void> turns(std::size_t count) {
    if (per_second_ <= 0) co_return;
    const MonotonicTime now = executor_.now();
    const MonotonicTime mine = std::max(next_, now);
    next_ = mine + std::chrono::duration_cast<Duration>(
                       std::chrono::duration<double>(static_cast<double>(count) / per_second_));
    if (mine > now) co_await sleep_for(executor_, mine - now);
  }

  // How many tasks to start together, so that the rate stays even.
  [[nodiscard]] std::size_t burst(std::size_t limit) const {
    return per_second_ <= 0 ? limit
                            : static_cast<std::size_t>(std::clamp(per_second_ / 10, 1.0, static_cast<double>(limit)));
  }

 private:
  Executor& executor_;
  double per_second_;
  MonotonicTime next_{};
};

}  // namespace zef::migration
