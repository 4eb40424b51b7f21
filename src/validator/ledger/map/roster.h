// Worker discovery. A worker without shards is not in the map, so a controller or a draining worker must list the
// store, or read the *roster*: one object with the ids of the most recently started workers. The roster is only a hint:
// the worker heads determine which workers are Active, and a missing or damaged roster counts as empty.
//
// Format of `roster`: BCS(sequence of at most 64 worker ids), the newest last. Thread rule: one executor.
#pragma once

#include <set>
#include <vector>

#include "ledger/map/shard_map.h"

namespace zef::ledger {

inline constexpr std::size_t roster_size_max = 64;

// Adds a worker that has a head and serves. Errors: unavailable, after about half a minute.
Task<Result<void>> join_roster(Executor& executor, store::ObjectStore& store, Rng& rng, WorkerId worker);

// The ids of all workers, past and present, since heads are never deleted. Costs about one LIST per live worker, and
// one per few hundred others.
Task<Result<std::vector<WorkerId>>> list_workers(store::ObjectStore& store);

// The heads of all Active workers, including those without shards. Too costly to call every second. Skips the workers
// in `sealed` and `alive`, and adds to `sealed` those that are no longer Active.
Task<Result<std::vector<WorkerHead>>> active_workers(Executor& executor, store::ObjectStore& store,
                                                     std::set<WorkerId>& sealed, std::set<WorkerId> alive = {});
// As active_workers, but only for the workers on the roster.
Task<Result<std::vector<WorkerHead>>> active_on_roster(Executor& executor, store::ObjectStore& store,
                                                       std::set<WorkerId>& sealed, std::set<WorkerId> alive = {});

}  // namespace zef::ledger
