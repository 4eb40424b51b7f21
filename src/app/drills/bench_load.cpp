#include "drills/bench_load.h"

#include <algorithm>

#include "base/parallel.h"
#include "demo/steady_pace.h"

namespace zef::drills {

using namespace demo;

// A lane owns every lanes-th account, so no account is ever asked for two transfers at once.
Task<void> Load::run_lane(std::size_t lane, std::size_t lanes) {
  Executor& executor = quorum_.executor();
  for (std::size_t at = lane; !over_; at = at + lanes < accounts_ ? at + lanes : lane) {
    const std::size_t other = other_account(quorum_.rng(), at, accounts_);
    const MonotonicTime began = executor.now();
    const auto outcome =
        co_await pay_(at, {protocol::Account{protocol::Uid::genesis(other)}, protocol::Amount(1 + at % 10), {}});
    if (!outcome) {
      if (result_.failed++ == 0) result_.first_failure = outcome.error().message;
      continue;
    }
    ++result_.all_confirmed;
    if (measuring_) {
      ++result_.confirmed;
      result_.latencies.add(executor.now() - began);
    }
    on_progress_(result_.all_confirmed);
  }
}

Task<void> Load::watch(Duration warm_up, Duration measured, std::function<void()> on_boundary) {
  Executor& executor = quorum_.executor();
  co_await sleep_for(executor, warm_up);
  on_boundary();
  measuring_ = true;
  const MonotonicTime began = executor.now();
  co_await sleep_for(executor, measured);
  result_.seconds = seconds_since(executor, began);
  measuring_ = false;
  on_boundary();
  over_ = true;
}

Task<LoadResult> Load::run(std::size_t concurrency, Duration warm_up, Duration measured,
                           std::function<void()> on_boundary) {
  const std::size_t lanes = std::min(concurrency, accounts_);
  // The last flow watches the clock.
  co_await in_parallel(quorum_.executor(), lanes + 1, lanes + 1, [&](std::size_t i) {
    return i < lanes ? run_lane(i, lanes) : watch(warm_up, measured, on_boundary);
  });
  co_return std::move(result_);
}

}  // namespace zef::drills
