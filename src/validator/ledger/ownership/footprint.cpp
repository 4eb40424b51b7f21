#include "ledger/ownership/footprint.h"

#include <fmt/core.h>

#include <algorithm>

#include "ledger/anchor/anchor.h"
#include "ledger/anchor/rollback.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

std::unexpected<Error> rolled_back(std::string_view key, std::string_view what) {
  return fail(
      ErrorKind::refused,
      fmt::format("{} {}: the store was emptied or rolled back. Do not restart this process on it, or the key may sign "
                  "twice. Reconnect the right store, or replace the key (docs/incidents/lost-store.md)",
                  key, what));
}

Task<Result<WorkerHead>> read_reaching_head(store::ObjectStore& store, const Footprint& footprint) {
  const std::string key = head_key(footprint.worker);
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, key));
  if (!got) co_return rolled_back(key, "is missing, although this process wrote it");
  ZEF_CO_TRY_ASSIGN(auto& head, decode_head(footprint.worker, got->bytes));
  if (const auto* sealed = std::get_if<Sealed>(&head.state); sealed != nullptr && sealed->at < footprint.slots)
    co_return rolled_back(key, fmt::format("ends the WAL after {} of {} confirmed slots", sealed->at, footprint.slots));
  co_return std::move(head);
}

// A sealer notices a hole further back by itself.
Task<Result<Slot>> check_last_slots(Executor& executor, store::ObjectStore& store, const Footprint& footprint) {
  ZEF_CO_TRY_ASSIGN(const auto& head, co_await read_reaching_head(store, footprint));
  if (std::holds_alternative<Sealed>(head.state) || head.trim >= footprint.slots) co_return head.trim;
  const std::size_t count = std::min<Slot>(footprint.slots - head.trim, slots_in_flight_max);
  const auto slot_at = [&](std::size_t i) { return footprint.slots - 1 - i; };
  const auto read = [&](std::size_t i) { return holds_segment(store, slot_key(footprint.worker, slot_at(i))); };
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await gather<bool>(executor, count, count, read));
  const auto missing = std::ranges::find(found, false);
  if (missing == found.end()) co_return head.trim;
  const Slot slot = slot_at(static_cast<std::size_t>(missing - found.begin()));
  ZEF_CO_TRY_ASSIGN(const auto& now, co_await read_reaching_head(store, footprint));
  if (now.trim > slot) co_return head.trim;  // another process has collected it meanwhile
  co_return rolled_back(slot_key(footprint.worker, slot), "is lost, although the store confirmed it");
}

}  // namespace

Task<Result<Slot>> check_wal_reaches(Executor& executor, store::ObjectStore& store, const Footprint& footprint) {
  co_return co_await patiently(&executor, [&] { return check_last_slots(executor, store, footprint); });
}

Result<void> check_entry_follows(const Footprint& footprint, protocol::ShardId shard, const ShardEntry& entry,
                                 Slot trim) {
  const auto known = footprint.epochs.find(shard);
  if (known == footprint.epochs.end()) return {};
  const auto own = std::ranges::find(entry.lineage, known->second, &LineageEntry::epoch);
  if (own != entry.lineage.end() && own->worker == footprint.worker) {
    if (own->from >= trim) return {};
    return rolled_back(group_key(group_of(shard)), fmt::format("needs deleted WAL slots for shard {}", shard.value()));
  }
  if (!entry.lineage.empty() && entry.lineage.front().epoch > known->second) return {};  // a checkpoint has replaced it
  return rolled_back(
      group_key(group_of(shard)),
      fmt::format("lacks this process's ownership of shard {} at shard epoch {}", shard.value(), known->second));
}

Task<bool> anchor_covers(Executor& executor, store::ObjectStore& store, const Footprint& footprint) {
  const auto read = co_await both(&executor, read_owners(store), read_watermark(store, footprint.worker, &executor));
  if (!read || read->second.value.slots < footprint.slots) co_return false;
  for (const auto& [shard, epoch] : footprint.epochs)
    if (read->first.value.shards[shard.value()].epoch < epoch) co_return false;
  co_return true;
}

}  // namespace zef::ledger
