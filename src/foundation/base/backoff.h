// How long to wait between tries of what may work later: each time twice as long as the time before, up to a limit.
#pragma once

#include <algorithm>
#include <utility>

#include "base/executor.h"

namespace zef {

class Backoff {
 public:
  Backoff(Duration first, Duration longest) : first_(first), longest_(longest), next_(first) {}

  // What take() gives next.
  [[nodiscard]] Duration next() const { return next_; }
  Duration take() { return std::exchange(next_, std::min(next_ * 2, longest_)); }
  // Between half of it and all of it: many that have failed at one moment do not come back in step.
  Duration take(Rng& rng) {
    const Duration half = take() / 2;
    return half + Duration(static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(half.count()) + 1)));
  }
  // It has worked: the next wait is the first again.
  void reset() { next_ = first_; }

 private:
  Duration first_;
  Duration longest_;
  Duration next_;
};

}  // namespace zef
