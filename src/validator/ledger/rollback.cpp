#include "ledger/rollback.h"

#include <algorithm>

#include "base/mutant.h"
#include "ledger/objects.h"

namespace zef::ledger {
namespace {

using LostSlots = std::map<WorkerId, Slot>;

struct Staleness {
  std::map<std::string, Error> objects;        // by key
  std::size_t own_stale = 0, own_current = 0;  // shards
};

// The last anchored slot of an unsealed WAL, if the store lacks it.
Task<Result<std::optional<Slot>>> find_lost_slot(store::ObjectStore& store, const WorkerHead& head) {
  if (std::holds_alternative<Sealed>(head.state)) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const auto& watermark, co_await read_watermark(store, head.worker));
  if (watermark.value.slots == 0) co_return std::nullopt;
  const Slot last = watermark.value.slots - 1;
  const auto got = co_await get_object(store, slot_key(head.worker, last), store::Range{0, slot_header_size});
  if (!got && !is_damage(got.error())) co_return std::unexpected(got.error());
  co_return got && !*got ? std::optional(last) : std::nullopt;
}

Staleness compare_with_anchor(const Survey& survey, const Owners& owners, const LostSlots& lost,
                              const std::string& name) {
  Staleness found;
  for (const ShardGroup& group : survey.groups) {
    for (std::size_t i = 0; i < group_size; ++i) {
      const ShardEntry& entry = group.entries[i];
      const auto head = std::ranges::find(survey.owners, entry.owner, &WorkerHead::worker);
      std::string key = group_key(group.group);
      Result<void> current = check_follows(owners, shard_in(group.group, i), entry);
      if (const auto slot = lost.find(entry.owner);
          current && slot != lost.end() && slot->second >= std::max(head->trim, entry.lineage.back().from)) {
        key = slot_key(entry.owner, slot->second);
        current = stale_object(key, "missing, although the store confirmed it");
      }
      if (!current) found.objects.emplace(std::move(key), current.error());
      if (name.empty() || name == (head == survey.owners.end() ? entry.assigned_to : head->name))
        ++(current ? found.own_current : found.own_stale);
    }
  }
  return found;
}

Task<Result<Staleness>> find_stale(Executor& executor, store::ObjectStore& store, std::string name) {
  ZEF_CO_TRY_ASSIGN(const auto& read, co_await both(&executor, read_owners(store), survey_map(executor, store)));
  const auto& [owners, survey] = read;
  const auto find = [&](std::size_t i) {
    return patiently(&executor, [&, i] { return find_lost_slot(store, survey.owners[i]); });
  };
  ZEF_CO_TRY_ASSIGN(const auto& slots,
                    co_await gather<std::optional<Slot>>(executor, survey.owners.size(), group_count, find));
  LostSlots lost;
  for (std::size_t i = 0; i < slots.size(); ++i)
    if (slots[i]) lost.emplace(survey.owners[i].worker, *slots[i]);
  Staleness found = compare_with_anchor(survey, owners.value, lost, name);
  if (found.objects.empty() || mutant("stale_without_second_read")) co_return found;
  // A1: workers may be running, so only a map that was read after the anchor can lag behind it.
  ZEF_CO_TRY_ASSIGN(const auto& fresh, co_await survey_map(executor, store));
  co_return compare_with_anchor(fresh, owners.value, lost, name);
}

std::unexpected<Error> refuse_stale(const Staleness& found) {
  return fail(ErrorKind::refused,
              "the store is older than its anchor, and was not changed. " + found.objects.begin()->second.message);
}

}  // namespace

Task<Result<void>> check_not_rolled_back(Executor& executor, store::ObjectStore& store, std::string name) {
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await find_stale(executor, store, std::move(name)));
  const bool is_copy = found.objects.size() > 1 || (found.own_stale > 0 && found.own_current == 0);
  if (is_copy && !mutant("start_on_old_copy")) co_return refuse_stale(found);
  co_return Result<void>{};
}

Task<Result<void>> check_nothing_stale(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await find_stale(executor, store, ""));
  if (!found.objects.empty()) co_return refuse_stale(found);
  co_return Result<void>{};
}

}  // namespace zef::ledger
