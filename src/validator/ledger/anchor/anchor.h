// The anchor: a second record of who has served each shard and how long each WAL is. It never leads the store, so a
// store that lacks what the anchor records has lost it (docs/internals/storage.md#the-anchor).
//
// Its objects are the store's keys under `anchor/`. ExternalAnchor (ledger/external_anchor.h) keeps them elsewhere.
//
// Thread rule: that of the store.
#pragma once

#include <span>

#include "ledger/anchor/watermark.h"
#include "ledger/map/shard_map.h"
#include "ledger/objects/blocked.h"

namespace zef::ledger {

inline constexpr const char* anchor_prefix = "anchor/";
inline constexpr const char* owners_key = "anchor/owners";
inline constexpr const char* anchored_ballot_key = "anchor/ballot";

// The newest lineage range under which a shard may have been served. Epoch 0: none.
struct AnchoredOwner {
  std::uint64_t epoch = 0;
  WorkerId worker;
  std::uint64_t range = 0;  // LineageEntry::id
  static constexpr auto fields = codec::fields<&AnchoredOwner::epoch, &AnchoredOwner::worker, &AnchoredOwner::range>;
};

// Binds a store and an external anchor to each other.
struct Enrolment {
  FixedBytes<struct EnrolmentIdTag, 16> id;
  StoreId store;
  std::vector<std::string> store_urls;
  static constexpr auto fields = codec::fields<&Enrolment::id, &Enrolment::store, &Enrolment::store_urls>;
};

struct Owners {
  std::uint64_t nonce = 0;
  std::optional<Enrolment> enrolment{};
  // By shard. Empty in the marker that an enrolled store keeps in this object's place.
  std::vector<AnchoredOwner> shards = std::vector<AnchoredOwner>(protocol::shard_count);
  [[nodiscard]] bool is_marker() const { return shards.empty(); }
  static constexpr auto fields = codec::fields<&Owners::nonce, &Owners::enrolment, &Owners::shards>;
};
[[nodiscard]] std::optional<Owners> decode_owners(ByteView bytes);

// An object of the anchor as it was read. One that is missing or damaged has the default value, which proves nothing.
template <class T>
struct Anchored {
  T value{};
  std::optional<store::Tag> tag{};  // empty if the object is missing
  bool intact = false;
};

// Errors: refused (the store is enrolled, and this is not its external anchor), and those of the store.
Task<Result<Anchored<Owners>>> read_owners(store::ObjectStore& store);
Task<Result<Anchored<Owners>>> read_owners_or_marker(store::ObjectStore& store);
// Compare-and-set under a new nonce. False: the object has changed.
Task<Result<bool>> write_owners(store::ObjectStore& store, Rng& rng, Anchored<Owners> owners);

// Compares the last slot that the worker has anchored with the stored one. False: that is missing or damaged.
// Errors: corrupt (the store holds a different segment there), and those of the store.
Task<Result<bool>> compare_wal(store::ObjectStore& store, WorkerId worker, Watermark watermark);
// The error of a slot that differs from the anchored one.
[[nodiscard]] Result<void> foreign_slot(const WorkerId& worker, Slot slot);

// Checks that the entry descends from the anchored owner, as it could otherwise lack that owner's votes (A2). `owners`
// must not be a marker. Errors: corrupt.
[[nodiscard]] Result<void> check_follows(const Owners& owners, protocol::ShardId shard, const ShardEntry& entry);
// Records the entry's owner, unless it is recorded already or the entry has none. Returns whether it did.
bool raise_owner(Owners& owners, protocol::ShardId shard, const ShardEntry& entry);

// Anchors the owners of these entries, so that a later rollback of the map cannot hide what they serve (A4). Returns
// the shards that fail check_follows. `owners` may be of any age.
Task<Result<BlockedShards>> anchor_owners(Executor& executor, store::ObjectStore& store, Rng& rng,
                                          Anchored<Owners> owners, std::span<const OwnedShard> shards);

}  // namespace zef::ledger
