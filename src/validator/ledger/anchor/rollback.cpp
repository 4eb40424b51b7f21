#include "ledger/anchor/rollback.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/wal/segment.h"

namespace zef::ledger {
namespace {

// The WALs whose last slot is missing although it was not trimmed, each with that slot.
using LostSlots = std::map<WorkerId, Slot>;

// The number of slots that the WAL must have. Errors: corrupt (its slots differ from the anchored ones).
Task<Result<Slot>> count_slots(Executor& executor, store::ObjectStore& store, const WorkerHead& head) {
  if (const auto* sealed = std::get_if<Sealed>(&head.state)) co_return sealed->at;
  ZEF_CO_TRY_ASSIGN(const auto& anchored, co_await read_watermark(store, head.worker, &executor));
  ZEF_CO_TRY(co_await compare_wal(store, head.worker, anchored.value));
  co_return anchored.value.slots;
}

Task<Result<bool>> is_missing(store::ObjectStore& store, WorkerId worker, Slot slot) {
  ZEF_CO_TRY_ASSIGN(const auto& held, co_await allowing_damage(holds_segment(store, slot_key(worker, slot))));
  co_return held && !*held;
}

Task<Result<std::optional<Slot>>> find_lost_slot(Executor& executor, store::ObjectStore& store,
                                                 const WorkerHead& head) {
  ZEF_CO_TRY_ASSIGN(const Slot slots, co_await count_slots(executor, store, head));
  if (slots <= head.trim) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const bool missing, co_await is_missing(store, head.worker, slots - 1));
  co_return missing ? std::optional(slots - 1) : std::nullopt;
}

// The head is read last, because the garbage collector raises `trim` before it deletes a slot.
Task<Result<std::optional<Slot>>> find_lost_slot(store::ObjectStore& store, WorkerId former_owner, Slot end) {
  ZEF_CO_TRY_ASSIGN(const bool missing, co_await is_missing(store, former_owner, end - 1));
  if (!missing) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const auto& head, co_await allowing_damage(read_head(store, former_owner)));
  if (!head || end <= head->value.trim) co_return std::nullopt;
  co_return end - 1;
}

// Where the WALs of workers without shards end, as far as replay needs them. A controller that kept running while the
// store was restored has failed over the workers whose last slots are lost.
std::vector<std::pair<WorkerId, Slot>> ends_of_former_owners(const MapSurvey& survey) {
  std::map<WorkerId, Slot> ends;
  for (const ShardGroup& group : survey.groups)
    for (const ShardEntry& entry : group.entries)
      for (const LineageEntry& range : entry.lineage)
        if (range.to && !range.empty()) ends[range.worker] = std::max(ends[range.worker], *range.to);
  for (const WorkerHead& owner : survey.owners) ends.erase(owner.worker);
  if (mutant("former_owner_unchecked")) ends.clear();
  return {ends.begin(), ends.end()};
}

// Errors: as count_slots.
Task<Result<LostSlots>> find_lost_slots(Executor& executor, store::ObjectStore& store, const MapSurvey& survey) {
  const auto former = ends_of_former_owners(survey);
  const std::size_t owners = survey.owners.size();
  const auto find = [&](std::size_t i) {
    return patiently(&executor, [&, i] {
      return i < owners ? find_lost_slot(executor, store, survey.owners[i])
                        : find_lost_slot(store, former[i - owners].first, former[i - owners].second);
    });
  };
  ZEF_CO_TRY_ASSIGN(const auto& slots,
                    co_await gather<std::optional<Slot>>(executor, owners + former.size(), group_count, find));
  LostSlots lost;
  for (std::size_t i = 0; i < slots.size(); ++i)
    if (const auto& slot = slots[i])
      lost.emplace(i < owners ? survey.owners[i].worker : former[i - owners].first, *slot);
  co_return lost;
}

// Whether the range needs this slot of its worker's WAL.
bool needs_slot(const MapSurvey& survey, const LineageEntry& range, Slot slot) {
  const auto head = std::ranges::find(survey.owners, range.worker, &WorkerHead::worker);
  if (head != survey.owners.end() && slot < head->trim) return false;
  return slot >= range.from && (!range.to || slot < *range.to);
}

Result<void> compare_with_anchor(const MapSurvey& survey, const Owners& owners, const LostSlots& lost) {
  for (const ShardGroup& group : survey.groups) {
    for (std::size_t i = 0; i < group_size; ++i) {
      const ShardEntry& entry = group.entries[i];
      ZEF_TRY(check_follows(owners, shard_in(group.group, i), entry));
      for (const LineageEntry& range : entry.lineage) {
        const auto slot = lost.find(range.worker);
        if (slot != lost.end() && needs_slot(survey, range, slot->second) && !mutant("start_without_last_slot"))
          return stale_object(
              slot_key(range.worker, slot->second),
              "missing or overwritten, although the store confirmed it (if nothing else is lost, restore this object)");
      }
    }
  }
  return {};
}

Result<void> refuse_stale(const Error& why) {
  return fail(ErrorKind::refused, "the store is older than its anchor, and was not changed. " + why.message);
}

}  // namespace

Task<Result<bool>> holds_segment(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, std::move(key), store::Range{0, slot_header_size}));
  co_return got && !is_seal(got->bytes).value_or(false);  // the replay reports damage
}

Task<Result<void>> check_not_rolled_back(Executor& executor, store::ObjectStore& store) {
  if (mutant("start_on_old_copy")) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await both(&executor, read_owners(store), survey_map(executor, store)));
  const auto& [owners, survey] = read;
  ZEF_CO_TRY_ASSIGN(const auto& lost, co_await allowing_damage(find_lost_slots(executor, store, survey)));
  if (!lost) co_return refuse_stale(lost.error());
  Result<void> current = compare_with_anchor(survey, owners.value, *lost);
  if (!current && !mutant("stale_without_second_read")) {
    // A1: workers may be running, so a map counts as stale only if it was read after the anchor.
    ZEF_CO_TRY_ASSIGN(const auto& fresh, co_await survey_map(executor, store));
    current = compare_with_anchor(fresh, owners.value, *lost);
  }
  co_return current ? current : refuse_stale(current.error());
}

}  // namespace zef::ledger
