#include "ledger/ownership/wal_comparison.h"

#include <algorithm>

#include "base/mutant.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/ownership.h"

namespace zef::ledger {

std::vector<WalComparison::Wal> WalComparison::wals_of(std::span<const OwnedShard> shards) {
  std::vector<Wal> wals;
  for (const auto& [shard, entry] : shards) {
    for (const LineageEntry& range : entry.lineage) {
      if (!range.to || (range.empty() && mutant("empty_range_not_compared"))) continue;
      const auto found = std::ranges::find(wals, range.worker, &Wal::worker);
      Wal& wal = found != wals.end() ? *found : wals.emplace_back(Wal{.worker = range.worker});
      wal.shards.emplace(shard, entry.range_id());
      wal.is_replayed |= !range.empty();
    }
  }
  return wals;
}

WalComparison::WalComparison(Executor& executor, store::ObjectStore& store, std::span<const OwnedShard> shards)
    : executor_(executor),
      store_(store),
      wals_(wals_of(shards)),
      watermarks_(executor, gather_results<Result<Watermark>>(executor, wals_.size(), requests_in_flight,
                                                              std::bind_front(&WalComparison::begin, this))) {}

Task<Result<bool>> WalComparison::compare(std::size_t wal, Watermark watermark) {
  return patiently(&executor_, [this, wal, watermark] { return compare_wal(store_, wals_[wal].worker, watermark); });
}

Task<Result<Watermark>> WalComparison::begin(std::size_t wal) {
  const auto read = [this, wal] { return read_watermark(store_, wals_[wal].worker, &executor_); };
  ZEF_CO_TRY_ASSIGN(const auto& anchored, co_await patiently(&executor_, read));
  if (!compares_late(wal)) ZEF_CO_TRY(co_await compare(wal, anchored.value));
  co_return anchored.value;
}

bool WalComparison::compares_late(std::size_t wal) const {
  return wals_[wal].is_replayed && !mutant("wal_compared_before_replay");
}

Task<Result<void>> WalComparison::end(std::size_t wal, Result<Watermark> watermark) {
  ZEF_CO_TRY(watermark);
  if (!compares_late(wal)) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const bool is_compared, co_await compare(wal, *watermark));
  if (is_compared || mutant("missing_slot_proves_wal")) co_return Result<void>{};
  // A reverted worker may have been fenced before it reached that slot again. The revert has then undone our ranges too.
  std::vector<protocol::ShardId> shards;
  for (const auto& [shard, range] : wals_[wal].shards) shards.push_back(shard);
  ZEF_CO_TRY_ASSIGN(const auto& entries, co_await read_entries(executor_, store_, std::move(shards)));
  for (const auto& [shard, entry] : entries)
    if (std::ranges::count(entry.lineage, wals_[wal].shards.at(shard), &LineageEntry::id) == 0)
      co_return stale_object(group_key(group_of(shard)), "has changed during the replay of a WAL that lacks a slot");
  co_return Result<void>{};
}

Task<Result<void>> WalComparison::finish(BlockedShards& blocked) {
  const std::vector<Result<Watermark>> watermarks = co_await watermarks_.result();
  const auto end_one = [&](std::size_t wal) { return end(wal, watermarks[wal]); };
  const auto compared = co_await gather_results<Result<void>>(executor_, wals_.size(), requests_in_flight, end_one);
  for (std::size_t i = 0; i < wals_.size(); ++i) {
    if (compared[i]) continue;
    for (const auto& [shard, range] : wals_[i].shards) ZEF_CO_TRY(block(&blocked, shard, compared[i].error()));
  }
  co_return Result<void>{};
}

}  // namespace zef::ledger
