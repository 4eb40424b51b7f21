#include "ledger/anchor/anchor.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"
#include "ledger/wal/segment.h"

namespace zef::ledger {

std::optional<Owners> decode_owners(ByteView bytes) {
  auto owners = decode_checksummed<Owners>(bytes);
  if (owners && (owners->is_marker() ? !owners->enrolment : owners->shards.size() != protocol::shard_count))
    return std::nullopt;
  return owners;
}

Task<Result<Anchored<Owners>>> read_owners_or_marker(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, owners_key));
  if (!got) co_return Anchored<Owners>{};
  std::optional<Owners> owners = decode_owners(got->bytes);
  if (!owners) co_return Anchored<Owners>{.tag = std::move(got->tag)};
  co_return Anchored<Owners>{std::move(*owners), std::move(got->tag), true};
}

Task<Result<Anchored<Owners>>> read_owners(store::ObjectStore& store) {
  auto owners = co_await read_owners_or_marker(store);
  if (owners && owners->value.is_marker())
    co_return fail(ErrorKind::refused, "this store has an external anchor: pass its URL as --anchor or ZEF_ANCHOR");
  co_return owners;
}

Task<Result<bool>> write_owners(store::ObjectStore& store, Rng& rng, Anchored<Owners> owners) {
  // decode_owners accepts only a marker with an enrolment, or one owner per shard.
  ZEF_CHECK(owners.value.is_marker() ? owners.value.enrolment.has_value()
                                     : owners.value.shards.size() == protocol::shard_count);
  owners.value.nonce = rng.next_u64();
  return write_object(store, owners_key, encode_checksummed(owners.value), std::move(owners.tag));
}

Task<Result<bool>> compare_wal(store::ObjectStore& store, WorkerId worker, Watermark watermark) {
  if (!watermark.prefix || mutant("wal_prefix_ignored")) co_return true;
  const Slot slot = watermark.prefix->slots - 1;
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await allowing_damage(get_object(store, slot_key(worker, slot))));
  if (!got || !*got || (*got)->bytes.size() < slot_header_size) co_return false;
  if (segment_hash((*got)->bytes) == watermark.prefix->hash) co_return true;
  // A slow sealer may put its SEAL into a slot that has been trimmed since it started.
  const auto decoded = decode_slot_of(worker, slot, (*got)->bytes);
  if (!decoded || (std::holds_alternative<Seal>(*decoded) && !mutant("late_seal_alarms"))) co_return false;
  co_return std::unexpected(foreign_slot(worker, slot).error());
}

Result<void> foreign_slot(const WorkerId& worker, Slot slot) {
  return stale_object(slot_key(worker, slot), "differs from the slot that its worker has anchored");
}

// A later epoch alone proves nothing, nor does the same owner: a map that was rolled back can grow again.
Result<void> check_follows(const Owners& owners, protocol::ShardId shard, const ShardEntry& entry) {
  ZEF_CHECK(!owners.is_marker());  // an enrolled store is compared with its external anchor
  const AnchoredOwner& anchored = owners.shards[shard.value()];
  if (anchored.epoch == 0 || (mutant("later_epoch_suffices") && entry.epoch >= anchored.epoch)) return {};
  const auto range = std::ranges::find(entry.lineage, anchored.epoch, &LineageEntry::epoch);
  if (range != entry.lineage.end() && range->worker == anchored.worker &&
      (range->id == anchored.range || mutant("same_owner_suffices")))
    return {};
  // The anchored range may be gone because a later owner has saved a checkpoint, which resets the first range's
  // revision. A later start alone does not show that: a lineage from before format 5 also drops its empty ranges.
  if (!entry.lineage.empty() && entry.lineage.front().epoch > anchored.epoch) {
    const LineageEntry& first = entry.lineage.front();
    if ((first.id != 0 && first.revision == 0) || mutant("any_later_lineage_suffices")) return {};
  }
  return stale_object(group_key(group_of(shard)),
                      fmt::format("worker {} served shard {} at shard epoch {}, and the map lacks that",
                                  anchored.worker.hex(), shard.value(), anchored.epoch));
}

bool raise_owner(Owners& owners, protocol::ShardId shard, const ShardEntry& entry) {
  AnchoredOwner& anchored = owners.shards[shard.value()];
  if (entry.range_id() == 0 || entry.epoch <= anchored.epoch || mutant("owner_not_anchored")) return false;
  ZEF_CHECK(!entry.lineage.back().to);  // A4: the anchor names the range under which the shard is served
  anchored = {entry.epoch, entry.owner, entry.range_id()};
  ZEF_COSTLY_CHECK(check_follows(owners, shard, entry).has_value());  // A2: the entry passes the next check
  return true;
}

Task<Result<BlockedShards>> anchor_owners(Executor& executor, store::ObjectStore& store, Rng& rng,
                                          Anchored<Owners> owners, std::span<const OwnedShard> shards) {
  for (RetryBudget retries(&executor);;) {
    BlockedShards blocked;
    bool changed = false;
    for (const auto& [shard, entry] : shards) {
      if (auto follows = check_follows(owners.value, shard, entry); !follows) {
        blocked.emplace(shard, std::move(follows.error()));
        continue;
      }
      changed |= raise_owner(owners.value, shard, entry);
      // A4: a shard that is not blocked may be served, so the anchor must have reached its epoch.
      ZEF_CHECK(entry.range_id() == 0 || owners.value.shards[shard.value()].epoch >= entry.epoch);
    }
    if (!changed) co_return blocked;
    const auto written = co_await write_owners(store, rng, std::move(owners));
    if (written && *written) co_return blocked;
    if (!written) ZEF_CO_TRY(co_await retries.retry(written.error()));
    ZEF_CO_TRY_SET(owners, co_await patiently(&executor, [&] { return read_owners(store); }));
  }
}

}  // namespace zef::ledger
