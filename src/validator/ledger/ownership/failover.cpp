// Failover: fences a failed worker by sealing its WAL, then reassigns its shards (docs/internals/storage.md#the-shard-map). The
// controller detects the failure and chooses the new shard owners, which replay the WAL. Declared in
// ledger/ownership/ownership.h.
#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/anchor/anchor.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/ownership.h"

namespace zef::ledger {

Task<Result<std::vector<OwnedShard>>> fail_over(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                WorkerId sealer, WorkerId victim, ChooseOwner choose) {
  Result<Slot> at = 0;
  if (victim != WorkerId{}) at = co_await seal_worker({&executor, store, rng, sealer}, victim);
  if (!at) co_return std::unexpected(at.error());
  std::vector<protocol::ShardId> all;
  for (std::uint16_t i = 0; i < protocol::shard_count; ++i) all.emplace_back(i);
  BlockedShards unreadable;  // they stay with the victim until their group is repaired
  ZEF_CO_TRY_ASSIGN(const auto& entries, co_await read_entries(executor, store, std::move(all), &unreadable));
  std::vector<OwnerChange> changes;
  std::vector<WorkerId> new_owners;
  for (const auto& [shard, entry] : entries) {
    const WorkerId next = entry.owner == victim ? choose(shard) : WorkerId{};
    if (next == WorkerId{}) continue;
    changes.push_back({shard, victim, entry.epoch, next, *at});
    if (std::ranges::find(new_owners, next) == new_owners.end()) new_owners.push_back(next);
  }
  const auto read = [&](std::size_t i) {
    return allowing_damage(read_head_patiently(&executor, store, new_owners[i]));
  };
  const auto read_mark = [&](std::size_t i) {
    return patiently(&executor, [&, i] { return read_watermark(store, new_owners[i], &executor); });
  };
  ZEF_CO_TRY_ASSIGN(
      const auto& states,
      co_await both(&executor,
                    gather<Result<Versioned<WorkerHead>>>(executor, new_owners.size(), requests_in_flight, read),
                    gather<StoredWatermark>(executor, new_owners.size(), requests_in_flight, read_mark)));
  const auto& [heads, watermarks] = states;
  // A new owner's trimmed slots cannot hold records of a future epoch. A worker that was sealed meanwhile gets no
  // shard.
  std::map<WorkerId, Slot> first_slots;
  for (const auto& head : heads)
    if (head && std::holds_alternative<Active>(head->value.state))
      first_slots.emplace(head->value.worker, head->value.trim);
  // Nor can the slots before its watermark or its newest checkpoint. Scrubbing may no longer read those slots, so the
  // new range must not depend on them.
  for (std::size_t i = 0; i < new_owners.size() && !mutant("failover_from_trim"); ++i)
    if (const auto first = first_slots.find(new_owners[i]); first != first_slots.end())
      first->second = std::max(first->second, watermarks[i].value.slots);
  for (const auto& [shard, entry] : entries)
    if (const auto first = first_slots.find(entry.owner);
        first != first_slots.end() && entry.checkpoint && entry.checkpoint->epoch == entry.epoch)
      first->second = std::max(first->second, entry.checkpoint->slot);
  std::erase_if(changes, [&](const OwnerChange& change) { return !first_slots.contains(change.next_owner); });
  for (OwnerChange& change : changes) change.from = first_slots.at(change.next_owner);
  ZEF_CO_TRY_ASSIGN(auto& changed, co_await change_owners(executor, store, rng, std::move(changes)));
  if (victim != WorkerId{})
    log::info("ledger", "worker {} was sealed at slot {} by {}; {} of its shards have new owners", victim.hex(), *at,
              sealer.hex(), changed.made.size());
  co_return std::move(changed.made);
}

}  // namespace zef::ledger
