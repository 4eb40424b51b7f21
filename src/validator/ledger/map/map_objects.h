// Reads, writes, encodes and validates shard groups and worker heads. The encoding is in
// map_encoding.cpp. Thread rule: that of the store.
#pragma once

#include "ledger/map/shard_map.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {

[[nodiscard]] Bytes encode_group(const ShardGroup& group);
[[nodiscard]] Bytes encode_head(const WorkerHead& head);

// Whether decode_group accepts this entry.
[[nodiscard]] bool is_valid_entry(const ShardEntry& entry);

// Decodes a shard group and checks its invariants: 64 entries, ascending epochs, the owner's open lineage entry last.
// read_group fails with not_found if the group is missing.
[[nodiscard]] Result<ShardGroup> decode_group(std::size_t group, ByteView bytes);
// That check alone, for a group of any version that was decoded from `bytes`.
[[nodiscard]] Result<void> check_group(std::size_t group, const ShardGroup& decoded, ByteView bytes);
// Whether the bytes are a group that only the upgrade reads.
[[nodiscard]] bool is_outdated_group(ByteView bytes);
Task<Result<Versioned<ShardGroup>>> read_group(store::ObjectStore& store, std::size_t group);
// Empty if the object still has the tag `known`, which saves pollers the cost of decoding. An empty tag never matches.
Task<Result<std::optional<Versioned<ShardGroup>>>> read_group_unless(store::ObjectStore& store, std::size_t group,
                                                                     store::Tag known);

// Compare-and-set of a group, under a new nonce and revision. Gives new ranges their ids. False: the group has changed.
Task<Result<bool>> replace_group(store::ObjectStore& store, Rng& rng, ShardGroup& next, std::optional<store::Tag> tag);

// A worker's head. Every owner has one: it is created before the map refers to the worker, and is never deleted.
[[nodiscard]] Result<WorkerHead> decode_head(const WorkerId& worker, ByteView bytes);
Task<Result<Versioned<WorkerHead>>> read_head(store::ObjectStore& store, WorkerId worker);

// A replacement for a damaged or lost head: Sealing, with nothing trimmed.
[[nodiscard]] WorkerHead substitute_head(const WorkerId& worker);

// Compare-and-set of a head, under a new nonce. False: the head has changed.
Task<Result<bool>> replace_head(store::ObjectStore& store, Rng& rng, Versioned<WorkerHead> head);

inline auto read_group_patiently(Executor* executor, store::ObjectStore& store, std::size_t group) {
  return patiently(executor, [&store, group] { return read_group(store, group); });
}
inline auto read_head_patiently(Executor* executor, store::ObjectStore& store, WorkerId worker) {
  return patiently(executor, [&store, worker] { return read_head(store, worker); });
}

}  // namespace zef::ledger
