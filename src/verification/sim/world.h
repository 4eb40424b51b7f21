// One simulated network: validators, users, attackers and faults, on one virtual clock and one seed. First all run
// concurrently. Then the faults stop, Byzantine participants continue, and every honest user must finish. Finally the
// honest validators are caught up, and their states must be equal.
//
// Thread rule: one thread per world; worlds share nothing.
#pragma once

#include <memory>
#include <vector>

#include "sim/journal.h"
#include "sim/network.h"
#include "sim/user.h"
#include "sim/validator.h"

namespace zef::sim {

struct WorldOptions {
  std::uint64_t seed = 1;
  std::uint64_t operations = 400;
  std::size_t validators = 0;  // 0: 4 to 10, by the seed
  std::size_t users = 0;       // 0: by the number of operations
  // "": everything; "calm": no faults or Byzantine participants; "beyond_f": more than f Byzantine weight, so only
  // per-validator invariants are checked; "epochs": everything, and committees change; "copies": everything, and one
  // wallet is on three machines; "single": everything, and most validators are one process on a platform; "collectors":
  // no network, but sim/collectors.h; "pool": everything, and all validators are pools; "fleet": see fleet_world.h;
  // "groups": a small network with shared
  // accounts, whose committee changes (shared_accounts.h); "rounds": a small network whose sweeps meet the spoiler
  // (spoiler.h); "flood": see flood_world.h; "storage": see storage_world.h; "cooling": everything, the committee
  // changes, and accounts cool all the time; "contention": like "groups", and always with copies and the relayer; "handover": see handover_world.h;
  // "healing": see healing_world.h.
  std::string scenario;
  bool traced = false;
  std::string about;   // of the trace: only lines with this
  std::string mutant;  // the runner activates it in the world's process (sim/runner.h)

  bool operator==(const WorldOptions&) const = default;
};

struct WorldResult {
  std::uint64_t seed = 0;
  std::uint64_t operations = 0;  // executed by a quorum
  std::uint64_t faults = 0;      // injected
  std::uint64_t digest = 0;      // of the whole run
  std::uint64_t steps = 0;
  Duration virtual_time{};
  std::vector<Violation> violations;
  std::map<std::string, std::uint64_t> counters;
  std::vector<std::string> trace;  // with `traced` only: what led to the first violation, or the end of the run
};

// What every kind of world reports.
[[nodiscard]] inline WorldResult result_of(const WorldOptions& options, const Schedule& schedule,
                                           const Journal& journal) {
  return {.seed = options.seed,
          .digest = journal.digest(),
          .steps = schedule.steps(),
          .virtual_time = schedule.now().time_since_epoch(),
          .violations = journal.violations(),
          .counters = journal.counters()};
}

[[nodiscard]] WorldResult run_world(const WorldOptions& options);

}  // namespace zef::sim
