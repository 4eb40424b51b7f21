#include "ledger/rollback.h"

#include <algorithm>

#include "base/mutant.h"
#include "ledger/objects.h"

namespace zef::ledger {
namespace {

// The last slot of each WAL that lacks it.
using LostSlots = std::map<WorkerId, Slot>;

// Errors: corrupt (the WAL has other slots than the anchored ones).
Task<Result<Slot>> count_slots(store::ObjectStore& store, const WorkerHead& head) {
  if (const auto* sealed = std::get_if<Sealed>(&head.state)) co_return sealed->at;
  ZEF_CO_TRY_ASSIGN(const auto& compared, co_await compare_wal(store, head.worker));
  co_return compared.watermark.slots;
}

Task<Result<std::optional<Slot>>> find_lost_slot(store::ObjectStore& store, const WorkerHead& head) {
  ZEF_CO_TRY_ASSIGN(const Slot slots, co_await count_slots(store, head));
  if (slots <= head.trim) co_return std::nullopt;
  const Slot last = slots - 1;
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await allowing_damage(get_object(store, slot_key(head.worker, last),
                                                                         store::Range{0, slot_header_size})));
  co_return got && !*got ? std::optional(last) : std::nullopt;
}

Result<void> compare_with_anchor(const Survey& survey, const Owners& owners, const LostSlots& lost) {
  for (const ShardGroup& group : survey.groups) {
    for (std::size_t i = 0; i < group_size; ++i) {
      const ShardEntry& entry = group.entries[i];
      ZEF_TRY(check_follows(owners, shard_in(group.group, i), entry));
      const auto slot = lost.find(entry.owner);
      if (slot == lost.end() || mutant("start_without_last_slot")) continue;
      const auto head = std::ranges::find(survey.owners, entry.owner, &WorkerHead::worker);
      if (slot->second >= std::max(head->trim, entry.lineage.back().from))
        return stale_object(slot_key(entry.owner, slot->second),
                            "missing, although the store confirmed it (if nothing else is lost, restore this object)");
    }
  }
  return {};
}

Result<void> refuse_stale(const Error& why) {
  return fail(ErrorKind::refused, "the store is older than its anchor, and was not changed. " + why.message);
}

}  // namespace

Task<Result<void>> check_not_rolled_back(Executor& executor, store::ObjectStore& store) {
  if (mutant("start_on_old_copy")) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await both(&executor, read_owners(store), survey_map(executor, store)));
  const auto& [owners, survey] = read;
  const auto find = [&](std::size_t i) {
    return patiently(&executor, [&, i] { return find_lost_slot(store, survey.owners[i]); });
  };
  ZEF_CO_TRY_ASSIGN(const auto& slots, co_await allowing_damage(gather<std::optional<Slot>>(
                                           executor, survey.owners.size(), group_count, find)));
  if (!slots) co_return refuse_stale(slots.error());
  LostSlots lost;
  for (std::size_t i = 0; i < slots->size(); ++i)
    if (const auto& slot = (*slots)[i]) lost.emplace(survey.owners[i].worker, *slot);
  Result<void> current = compare_with_anchor(survey, owners.value, lost);
  if (!current && !mutant("stale_without_second_read")) {
    // A1: workers may be running, so only a map that was read after the anchor can lag behind it.
    ZEF_CO_TRY_ASSIGN(const auto& fresh, co_await survey_map(executor, store));
    current = compare_with_anchor(fresh, owners.value, lost);
  }
  co_return current ? current : refuse_stale(current.error());
}

std::vector<WalComparison::Wal> WalComparison::wals_of(std::span<const OwnedShard> shards) {
  std::vector<Wal> wals;
  for (const auto& [shard, entry] : shards) {
    for (const LineageEntry& range : entry.lineage) {
      if (!range.to || (range.empty() && mutant("empty_range_not_compared"))) continue;
      const auto found = std::ranges::find(wals, range.worker, &Wal::worker);
      Wal& wal = found != wals.end() ? *found : wals.emplace_back(Wal{.worker = range.worker});
      wal.shards.push_back(shard);
      wal.is_replayed |= !range.empty();
    }
  }
  return wals;
}

WalComparison::WalComparison(Executor& executor, store::ObjectStore& store, std::span<const OwnedShard> shards)
    : executor_(executor),
      store_(store),
      wals_(wals_of(shards)),
      first_(executor, gather_results<Result<ComparedWal>>(executor, wals_.size(), requests_in_flight,
                                                           std::bind_front(&WalComparison::compare, this))) {}

Task<Result<ComparedWal>> WalComparison::compare(std::size_t wal) {
  return patiently(&executor_, [this, wal] { return compare_wal(store_, wals_[wal].worker); });
}

Task<Result<void>> WalComparison::finish(BlockedShards& blocked) {
  std::vector<Result<ComparedWal>> compared = co_await first_.result();
  for (std::size_t i = 0; i < wals_.size(); ++i) {
    if (compared[i] && compared[i]->slot_is_missing && wals_[i].is_replayed) compared[i] = co_await compare(i);
    if (compared[i]) continue;
    for (const protocol::ShardId shard : wals_[i].shards) ZEF_CO_TRY(block(&blocked, shard, compared[i].error()));
  }
  co_return Result<void>{};
}

}  // namespace zef::ledger
