// Identifiers and object keys in a validator's store (docs/reference/storage-formats.md).
#pragma once

#include <string>

#include "protocol/types.h"

namespace zef::ledger {

// 128 random bits, never reused: a restarted process is a new worker. All zeros: no worker.
using WorkerId = FixedBytes<struct WorkerIdTag, 16>;
using Slot = std::uint64_t;          // index of a segment in a WAL, from 0
using RecordNumber = std::uint64_t;  // index of a record in a WAL, from 0, across segments

// 128 random bits that a store gets once (ledger/identity/store_id.h).
using StoreId = FixedBytes<struct StoreIdTag, 16>;

// No WAL reaches this slot, but a stored object can name it.
inline constexpr Slot slot_max = ~Slot{0};

// A worker sends slot j only when all slots up to j - slots_in_flight_max are stored. So if slot k is free and a slot
// from k + slots_in_flight_max on exists, the store has lost an object.
inline constexpr std::size_t slots_in_flight_max = 8;

// WALs are trimmed in blocks of this many slots.
inline constexpr Slot trim_block_slots = 64;

inline constexpr std::size_t group_count = 16;  // objects of the shard map, 64 shards each
inline constexpr std::size_t group_size = protocol::shard_count / group_count;

// Shard `i` of a group.
[[nodiscard]] inline protocol::ShardId shard_in(std::size_t group, std::size_t i) {
  return protocol::ShardId(static_cast<std::uint16_t>(group * group_size + i));
}
[[nodiscard]] inline std::size_t group_of(protocol::ShardId shard) { return shard.value() / group_size; }

[[nodiscard]] std::string head_key(const WorkerId& worker);             // workers/<hex id>/head
[[nodiscard]] std::string slot_key(const WorkerId& worker, Slot slot);  // workers/<hex id>/log/<16 hex digits>
[[nodiscard]] std::string group_key(std::size_t group);                 // shards/<2 digits>
[[nodiscard]] std::string checkpoint_key(std::size_t group, const WorkerId& worker, std::uint32_t number);
[[nodiscard]] std::string book_key(std::size_t group, const WorkerId& worker, std::uint32_t number);
[[nodiscard]] std::string format_key();  // format: see ledger/identity/formats.h
// The key without its last component, such as the common prefix of a WAL's slots.
[[nodiscard]] std::string directory_of(std::string_view key);
[[nodiscard]] std::string epoch_key(protocol::Epoch epoch);  // epochs/<16 hex digits>: the decision that began it
[[nodiscard]] std::string ballot_key();                      // epochs/vote: what this validator has voted for
[[nodiscard]] std::string network_key();                     // network: which network and validator this store is of
inline constexpr const char* probe_prefix = "probe";  // of the short-lived objects with which processes test the store

}  // namespace zef::ledger
