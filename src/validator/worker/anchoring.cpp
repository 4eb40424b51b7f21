#include "worker/anchoring.h"

#include "base/mutant.h"
#include "ledger/objects.h"
#include "ledger/ownership.h"
#include "ledger/upgrade.h"

namespace zef::worker {
namespace {

// Whether the lineages differ only in what the upgrade to format 5 adds.
bool is_upgrade_of(const ledger::ShardEntry& upgraded, const ledger::ShardEntry& entry) {
  return upgraded.range_id() != 0 && std::ranges::equal(upgraded.lineage, entry.lineage, {}, [](auto range) {
           range.id = range.revision = 0;
           return range;
         });
}

}  // namespace

Anchoring::Anchoring(Parts parts, Rng& rng, ledger::WatermarkWriter::Options options, bool anchored)
    : parts_(std::move(parts)), rng_(rng), watermark_(parts_, options) {
  if (anchored) start();
}

void Anchoring::start() {
  parts_.log.record_unconfirmed_slots();
  watermark_.start();
}

Task<Result<ledger::Anchored<ledger::Owners>>> Anchoring::read() {
  return ledger::patiently(&parts_.executor, [this] { return ledger::read_owners(parts_.store); });
}

Task<Result<ledger::BlockedShards>> Anchoring::claim(ledger::Anchored<ledger::Owners> owners,
                                                     std::span<const ledger::OwnedShard> shards) {
  if (released_) co_return fail(ErrorKind::unavailable, "this worker is stopping");
  // A range that does not follow this version of the anchor is not claimed against a later one.
  ledger::BlockedShards stale;
  std::vector<ledger::OwnedShard> claimed;
  for (const ledger::OwnedShard& one : shards) {
    auto follows = ledger::check_follows(owners.value, one.shard, one.entry);
    if (!follows && one.entry.range_id() != 0) {
      stale.emplace(one.shard, std::move(follows.error()));
    } else {
      claimed_[one.shard.value()] = std::max(claimed_[one.shard.value()], one.entry.epoch);
      claimed.push_back(one);
    }
  }
  if (!watermark_.started() && std::ranges::any_of(shards, [](const auto& one) { return one.entry.range_id() != 0; })) {
    ZEF_CO_TRY(co_await ledger::patiently(&parts_.executor,
                                          [this] { return ledger::upgrade_head(parts_.store, rng_, parts_.self); }));
    start();
  }
  ZEF_CO_TRY_ASSIGN(auto& blocked,
                    co_await ledger::anchor_owners(parts_.executor, parts_.store, rng_, owners, claimed));
  blocked.merge(stale);
  // An upgrade may have given these ranges ids, and anchored them, since the entries were read.
  std::vector<protocol::ShardId> suspects;
  for (const auto& [shard, entry] : shards)
    if (entry.range_id() == 0 && blocked.contains(shard)) suspects.push_back(shard);
  if (suspects.empty() || mutant("upgrade_alarms_adoption")) co_return std::move(blocked);
  ZEF_CO_TRY_ASSIGN(auto& upgraded,
                    co_await ledger::read_entries(parts_.executor, parts_.store, std::move(suspects), &blocked));
  std::erase_if(upgraded, [&](const ledger::OwnedShard& one) {
    return !is_upgrade_of(one.entry, std::ranges::find(shards, one.shard, &ledger::OwnedShard::shard)->entry);
  });
  for (const ledger::OwnedShard& one : upgraded) blocked.erase(one.shard);
  ZEF_CO_TRY_ASSIGN(auto& still, co_await claim(std::move(owners), upgraded));
  blocked.merge(still);
  co_return std::move(blocked);
}

Task<Result<void>> Anchoring::release_unclaimed(ledger::WorkerIdentity self, ledger::BlockedShards shards) {
  if (shards.empty() || mutant("blocked_lineage_grows")) co_return Result<void>{};
  released_ = true;
  std::vector<protocol::ShardId> ids;
  for (const auto& [shard, why] : shards) ids.push_back(shard);
  ZEF_CO_TRY_ASSIGN(auto& entries,
                    co_await ledger::read_entries(parts_.executor, parts_.store, std::move(ids), &shards));
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read());  // an upgrade anchors ranges too
  std::erase_if(entries, [&](const ledger::OwnedShard& one) {
    const ledger::AnchoredOwner& anchored = owners.value.shards[one.shard.value()];
    return one.entry.epoch <= claimed_[one.shard.value()] ||
           (anchored.worker == self.id && anchored.epoch == one.entry.epoch);
  });
  co_return co_await ledger::release_entries(parts_.executor, parts_.store, rng_, std::move(self), std::move(entries));
}

}  // namespace zef::worker
