// The object `damaged` lists the tables and books that their owners could not repair, so that the next owner of a shard
// reads them at once instead of within a day or a month. It is only a hint: no fault is reported on its word.
//
// Format: a BCS list of (shard, u64), then its CRC-32C. The number is that of ScrubSchedule::is_due.
//
// Thread rule: that of the store.
#pragma once

#include <set>
#include <utility>

#include "base/result.h"
#include "base/task.h"
#include "protocol/types.h"
#include "store/object_store.h"

namespace zef::worker {

using DamagedObjects = std::set<std::pair<protocol::ShardId, std::uint64_t>>;

// Empty if the note is missing or damaged.
Task<Result<DamagedObjects>> read_damage_note(store::ObjectStore& store);
// Removes `cleared` and adds `found`, by compare-and-set.
Task<Result<void>> update_damage_note(store::ObjectStore& store, DamagedObjects cleared, DamagedObjects found);

}  // namespace zef::worker
