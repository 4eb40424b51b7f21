// Monitoring of the controllers' lease: whether it has a live holder, and whether it flaps.
//
// A controller that takes a lease which expired, instead of one that was released, appends the time to the object
// `controller/takeovers`: BCS(sequence of at most 16 wall times in milliseconds). It is for monitoring only, and counts
// as empty if it is missing or damaged.
//
// Thread rule: one executor.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "store/object_store.h"

namespace zef::controller {

inline constexpr Duration lease_flapping_window = std::chrono::minutes(5);
inline constexpr unsigned lease_flapping_from = 3;  // takeovers in the window

struct LeaseHealth {
  std::string holder;      // empty: released, or never held. A holder that was killed stays here
  unsigned takeovers = 0;  // of an expired lease, in the window
  bool heals = false;      // the holder runs a healer
  bool outdated = false;   // the holder cannot read store format 6
  [[nodiscard]] bool flapping() const { return takeovers >= lease_flapping_from; }
};

// Only reads. Errors: unavailable, corrupt.
[[nodiscard]] Task<Result<LeaseHealth>> read_lease_health(Executor& executor, store::ObjectStore& store);

// Whether a controller renews or takes the lease within `limit`. Knocks as a standby does, so the leader renews for the
// next ten minutes. A live one does so in about 2 s. Errors: those of the store.
[[nodiscard]] Task<Result<bool>> lease_holder_responds(Executor& executor, Rng& rng, store::ObjectStore& store,
                                                       Duration limit = std::chrono::seconds(6));

// Appends the present time, if the store allows it, and returns the times that are known.
[[nodiscard]] Task<std::vector<std::uint64_t>> record_takeover(Executor& executor, store::ObjectStore& store);
// How many of the times are in the window. Clocks differ, so the window reaches as far into the future.
[[nodiscard]] unsigned recent_takeovers(const std::vector<std::uint64_t>& times_ms, WallTime now);

}  // namespace zef::controller
