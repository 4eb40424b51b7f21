// The shard map: which worker owns which shard, from which shard epoch on, and where the shard's records are. 16 objects of
// 64 entries each, changed only by compare-and-set of an unchanged entry (docs/internals/storage.md, "The shard map").
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "ledger/objects/blocked.h"
#include "ledger/objects/ids.h"
#include "store/object_store.h"

namespace zef::ledger {

// Records of one shard at one epoch, in one worker's WAL: slots [from, to), or from `from` on while open.
struct LineageEntry {
  WorkerId worker;
  std::uint64_t epoch = 0;
  Slot from = 0;
  std::optional<Slot> to;
  // Stored after the group's other fields, and set by replace_group.
  std::uint64_t id = 0;        // random; a checkpoint keeps it
  std::uint64_t revision = 0;  // of the group, when the range was created; 0 once a checkpoint has cut it
  // `from` of a range whose owner has blocked the shard, and logs nothing under it.
  static constexpr Slot unused = slot_max;
  // An empty range is kept, because the anchor may name it.
  [[nodiscard]] bool empty() const { return to == from; }
  friend bool operator==(const LineageEntry&, const LineageEntry&) = default;
  static constexpr auto fields =
      codec::fields<&LineageEntry::worker, &LineageEntry::epoch, &LineageEntry::from, &LineageEntry::to>;
};

// An object checkpoints/<group>/<worker>-<number>.
struct CheckpointName {
  WorkerId worker;
  std::uint32_t number = 0;
  friend auto operator<=>(const CheckpointName&, const CheckpointName&) = default;
  static constexpr auto fields = codec::fields<&CheckpointName::worker, &CheckpointName::number>;
};

// The newest checkpoint of a shard. It covers all records of earlier epochs, and those before (`slot`, `record`) in the
// WAL of `epoch`.
struct ShardCheckpoint {
  std::uint64_t epoch = 0;
  Slot slot = 0;
  std::uint32_t record = 0;
  std::vector<CheckpointName> objects;  // a full state, then increments
  friend bool operator==(const ShardCheckpoint&, const ShardCheckpoint&) = default;
  static constexpr auto fields = codec::fields<&ShardCheckpoint::epoch, &ShardCheckpoint::slot,
                                               &ShardCheckpoint::record, &ShardCheckpoint::objects>;
};
inline constexpr std::size_t checkpoint_objects_max = 16;

struct ShardEntry {
  WorkerId owner;                              // zeros: no owner yet
  std::string assigned_to;                     // name of the worker that should serve it, "w0", ...
  std::uint64_t epoch = 0;                     // increments with every change of owner
  FixedBytes<struct EntryNonceTag, 16> nonce;  // of the last change; resolves an ambiguous compare-and-set
  std::vector<LineageEntry> lineage;           // ascending epochs; the owner's open entry is last
  std::optional<ShardCheckpoint> checkpoint;   // the lineage follows it; none: the lineage starts at the genesis
  // The id of the owner's range. It is 0 without an owner.
  [[nodiscard]] std::uint64_t range_id() const { return owner == WorkerId{} ? 0 : lineage.back().id; }
  friend bool operator==(const ShardEntry&, const ShardEntry&) = default;
  static constexpr auto fields = codec::fields<&ShardEntry::owner, &ShardEntry::assigned_to, &ShardEntry::epoch,
                                               &ShardEntry::nonce, &ShardEntry::lineage, &ShardEntry::checkpoint>;
};

// A shard and its map entry, whose last lineage entry is the owner's open one.
struct OwnedShard {
  protocol::ShardId shard;
  ShardEntry entry;
};

inline constexpr std::uint32_t map_version = 3;
inline constexpr std::uint32_t outdated_map_version = 2;  // only the upgrade reads it
// The same fields. The upgrade sets it, so that a worker of release 0.5.0 that is already starting can take no shard.
inline constexpr std::uint32_t fenced_map_version = 4;
inline constexpr std::uint32_t head_version = 2;
inline constexpr std::uint32_t unanchored_head_version = 1;  // of a worker that ran before the store had an anchor
// A10: release 0.5.0 takes a rotating watermark for a lost one. It cannot read this version, so it cannot seal the worker.
inline constexpr std::uint32_t rotating_head_version = 3;

struct ShardGroup {
  std::uint32_t version = map_version;
  std::uint32_t group = 0;
  FixedBytes<struct GroupNonceTag, 16> nonce;  // of the last write: equal bytes are the same write
  std::vector<ShardEntry> entries;             // 64
  std::uint64_t revision = 0;                  // grows with every write
  friend bool operator==(const ShardGroup&, const ShardGroup&) = default;
  static constexpr auto fields =
      codec::fields<&ShardGroup::version, &ShardGroup::group, &ShardGroup::nonce, &ShardGroup::entries>;
};

// The distinct checkpoint objects that a group's entries refer to, ascending.
[[nodiscard]] std::vector<CheckpointName> checkpoints_of(const ShardGroup& group);

// A *worker head* holds a worker's addresses and whether its WAL accepts records. It changes only by compare-and-set.
struct Active {
  static constexpr auto fields = codec::fields<>;
  friend bool operator==(const Active&, const Active&) = default;
};
struct Sealing {
  static constexpr auto fields = codec::fields<>;
  friend bool operator==(const Sealing&, const Sealing&) = default;
};
struct Sealed {
  Slot at = 0;  // the SEAL's slot: records are in [trim, at)
  static constexpr auto fields = codec::fields<&Sealed::at>;
  friend bool operator==(const Sealed&, const Sealed&) = default;
};
struct WorkerHead {
  std::uint32_t version = head_version;
  WorkerId worker;
  std::string name;              // "w0"
  std::string client_address;    // host:port for balancers
  std::string internal_address;  // host:port for other workers (mutual TLS)
  std::variant<Active, Sealing, Sealed> state;
  Slot trim = 0;  // slots below are deleted
  FixedBytes<struct HeadNonceTag, 16> nonce;
  std::array<std::uint64_t, group_count> trim_revisions{};  // of the groups from which `trim` was derived
  friend bool operator==(const WorkerHead&, const WorkerHead&) = default;
  static constexpr auto fields =
      codec::fields<&WorkerHead::version, &WorkerHead::worker, &WorkerHead::name, &WorkerHead::client_address,
                    &WorkerHead::internal_address, &WorkerHead::state, &WorkerHead::trim, &WorkerHead::nonce>;
};

// A non-atomic snapshot of the whole map. For routing; never for deciding which worker may write.
struct MapSnapshot {
  std::vector<ShardEntry> entries;  // 1024, by shard
  std::vector<WorkerHead> workers;  // of the owners that it names
  // Damaged or missing objects, by key. The snapshot has the last intact version of each. If there was none, a group's
  // shards have no owner, and a head is Sealing.
  std::map<std::string, Error> damaged{};
};
// Errors: corrupt or not_found (any object), and those of the store.
Task<Result<MapSnapshot>> read_map(Executor& executor, store::ObjectStore& store);

// The shard map and the heads of its owners, as a starting worker has read them before its first write. It may be
// arbitrarily old: a group is only replaced in the version that was read, and a Sealed head stays so.
struct MapSurvey {
  std::vector<ShardGroup> groups;  // the intact ones
  std::vector<store::Tag> tags;    // of the groups
  std::vector<WorkerHead> owners;  // with substitutes for damaged heads
  BlockedShards unreadable{};      // the shards of the other groups
};
Task<Result<MapSurvey>> survey_map(Executor& executor, store::ObjectStore& store);

template <class T>
struct Versioned;

// Polls the map, without decoding unchanged groups again.
class MapReader {
 public:
  static constexpr std::size_t all_heads = protocol::shard_count;

  MapReader(Executor& executor, store::ObjectStore& store) : executor_(executor), store_(store) {}
  // Returns whether the map has changed. A failure leaves the snapshot as it was. Re-reads at most `active_heads` of
  // the heads that were Active, in rotation, and all other heads.
  Task<Result<bool>> read(std::size_t active_heads = all_heads);
  // Like read(), but reads only the groups of these shards and their owners' heads. The map must have been read before.
  Task<Result<bool>> read_for(std::set<protocol::ShardId> shards);
  [[nodiscard]] const MapSnapshot& snapshot() const { return snapshot_; }
  [[nodiscard]] MapSnapshot take() && { return std::move(snapshot_); }

 private:
  Task<Result<bool>> read_groups(std::vector<std::size_t> wanted, std::size_t active_heads, std::set<WorkerId> doubted);
  // The owners that the snapshot would have with these changed groups.
  [[nodiscard]] std::vector<WorkerId> owners_with(const std::vector<Versioned<ShardGroup>>& changed) const;
  // Returns the indices of the owners whose heads must be read now. Copies the other owners' known heads into `heads`.
  std::vector<std::size_t> choose_heads(const std::vector<WorkerId>& owners, std::size_t active_heads,
                                        const std::set<WorkerId>& doubted, std::vector<Result<WorkerHead>>& heads);

  Executor& executor_;
  store::ObjectStore& store_;
  MapSnapshot snapshot_;
  std::array<store::Tag, group_count> tags_;
  std::optional<std::size_t> rotation_;  // among the Active heads
};

}  // namespace zef::ledger
