// Estimates a validator's resource usage at any load. It interpolates between measured loads, and scales proportionally
// beyond the highest. Pure.
//
// The measurements are the output of `zef bench cost --json`. Those in costs/data/measured.json are of one worker whose
// WAL is written at most 40 times per second; scripts/measure-costs renews them. What an idle validator asks of its
// store, with one worker, balancer and controller, is in costs/data/idle.json; IdleCost.* compares. That file also has
// the billed requests of one wake, which the drill `hosted` counts, with a tenth of the daily garbage pass.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "costs/usage.h"

namespace zef::costs {

struct Deployment {
  Mode mode = Mode::machines;
  std::optional<double> wakes_per_day{};  // Of a single process. Empty if requests arrive at random.
  bool kms = false;
  double kms_signatures_per_second_max = 0;  // 0: no limit
};

struct WakePattern {
  double awake = 1;  // the share of the time
  double wakes = 0;  // per hour
};
[[nodiscard]] WakePattern activity_of(double load, const Deployment& deployment);

class LoadModel {
 public:
  // What `zef bench cost --json` printed. invalid_input, naming what is missing.
  [[nodiscard]] static Result<LoadModel> parse(std::string_view json);
  // The model of the embedded measurements.
  [[nodiscard]] static LoadModel built_in();

  // In one hour at so many operations a second.
  [[nodiscard]] Usage in_an_hour(double operations_per_second) const;
  // The same for this deployment. `utilisation`: of each worker's core, at most.
  [[nodiscard]] Usage in_an_hour(double operations_per_second, const Deployment& deployment, double utilisation) const;
  // Bytes that stay in the store permanently, for each operation.
  [[nodiscard]] double kept_bytes() const { return kept_bytes_; }
  [[nodiscard]] double highest_measured() const { return points_.back().load; }

 private:
  struct Point {
    double load = 0;  // operations a second
    Usage an_hour;
  };
  std::vector<Point> points_;  // by load; the first is idle
  Usage wake_;                 // to start, wake and rest once
  double kept_bytes_ = 0;
};

}  // namespace zef::costs
