#include "demo/steady_pace.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace zef::demo {

void SteadyPace::set_rate(double per_second) {
  period_ = std::chrono::duration_cast<Duration>(
      std::chrono::duration<double>(static_cast<double>(accounts_) / std::max(per_second, 0.001)));
  rate_changed_.set();
  rate_changed_.reset();
}

void SteadyPace::start() {
  running_ = accounts_;
  for (std::size_t i = 0; i < accounts_; ++i) scope_.spawn(live(i));
}

Task<void> SteadyPace::stop() {
  over_ = true;
  rate_changed_.set();
  while (running_ > 0) {
    all_ended_.reset();
    co_await all_ended_.wait();
  }
}

// Accounts are spread over a period, and again for each new rate: otherwise they would all pay at the same moment.
Task<void> SteadyPace::live(std::size_t account) {
  MonotonicTime last;
  std::optional<Duration> spread_over;
  while (!over_) {
    if (std::exchange(spread_over, period_) != period_)
      last = executor_.now() - period_ +
             period_ / static_cast<Duration::rep>(accounts_) * static_cast<Duration::rep>(account);
    const Duration left = last + period_ - executor_.now();
    if (left > Duration::zero()) {
      co_await rate_changed_.wait_for(left);
      continue;
    }
    last = std::max(last + period_, executor_.now() - period_);  // what was missed is not made up for
    co_await pay_(account);
  }
  --running_;
  all_ended_.set();
}

}  // namespace zef::demo
