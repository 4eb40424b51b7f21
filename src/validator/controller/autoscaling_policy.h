// The autoscaling policy: computes the number of workers from current and earlier measurements, and the operator's
// settings (docs/operate/scaling.md).
//
// It scales up to the number at which utilisation is `target`. It scales down only if the window's peak load would
// leave utilisation under `down_below`. Since down_below < target < up_above, a constant load causes no oscillation.
//
// Thread rule: none; the time is passed in.
#pragma once

#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "base/executor.h"

namespace zef::controller {

struct AutoscalingPolicy {
  int min = 1;
  int max = 8;
  double target = 0.60;                             // utilisation after scaling up
  double up_above = 0.70;                           // scale up above this utilisation ...
  Duration up_after = std::chrono::seconds(15);     // ... for this long
  double backlog_max = 2;                           // flush intervals
  int up_factor_max = 2;                            // the largest growth factor of one step
  Duration cool_down = std::chrono::seconds(30);    // between steps
  double down_below = 0.50;                         // scale down if utilisation would stay below this ...
  Duration down_window = std::chrono::minutes(10);  // ... at the peak load of this window
  Duration down_every = std::chrono::minutes(2);    // one worker at a time
};

// The current measurements, from fresh reports only.
struct AutoscalingInput {
  MonotonicTime now;
  int set = 0;             // the driver's configured number of workers
  int fresh = 0;           // workers with a fresh report
  double load = 0;         // their CPU seconds per second
  double cores = 0;        // their total cores
  double backlog = 0;      // the highest WAL backlog, in flush intervals
  bool unsettled = false;  // a failover or a drain is in progress
};

// The policy's state. A new leader starts empty, so low load removes no worker before a full window has passed.
struct AutoscalingHistory {
  std::optional<MonotonicTime> begun;       // first measurement
  std::optional<MonotonicTime> busy_since;  // utilisation above up_above without a break
  std::optional<MonotonicTime> last_step;
  std::deque<std::pair<MonotonicTime, double>> peaks;  // loads that no later load has reached
  std::optional<MonotonicTime> last_backlog;
};

struct AutoscalingDecision {
  int wanted = 0;            // equal to AutoscalingInput::set: nothing to do
  std::string_view because;  // for the service log
};

[[nodiscard]] AutoscalingDecision decide(const AutoscalingPolicy& options, AutoscalingHistory& history,
                                         const AutoscalingInput& input);

}  // namespace zef::controller
