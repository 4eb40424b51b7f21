#include "ledger/ownership.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "ledger/objects.h"
#include "ledger/seal.h"

namespace zef::ledger {
namespace {

constexpr std::size_t keys_per_list = 1000;
constexpr std::size_t requests_in_flight = 16;

// A change with the nonce that identifies its result. Retries use the same nonce.
struct NamedChange {
  OwnerChange change;
  FixedBytes<EntryNonceTag, 16> nonce;
};

bool is_unchanged(const ShardEntry& entry, const OwnerChange& change) {
  return entry.owner == change.owner && entry.epoch == change.epoch;
}

OwnerChanges sort_out(const ShardGroup& group, const std::vector<NamedChange>& changes) {
  OwnerChanges out;
  for (const NamedChange& named : changes) {
    const ShardEntry& entry = group.entries[named.change.shard.value() % group_size];
    (entry.nonce == named.nonce ? out.made : out.lost).push_back({named.change.shard, entry});
  }
  return out;
}

Task<Result<OwnerChanges>> change_group(Executor& executor, store::ObjectStore& store, Rng& rng, std::size_t group,
                                        const std::vector<NamedChange>& changes) {
  for (RetryBudget retries(&executor);;) {
    ZEF_CO_TRY_ASSIGN(auto& got, co_await read_group_patiently(&executor, store, group));
    ShardGroup& next = got.value;
    bool changed = false;
    for (const auto& [change, nonce] : changes) {
      ShardEntry& entry = next.entries[change.shard.value() % group_size];
      if (!is_unchanged(entry, change) && !mutant("change_any_owner")) continue;
      give_entry(entry, change.next_owner, change.closed_at, change.from, nonce);
      changed = true;
    }
    // An earlier attempt, or another process, has changed every entry.
    if (!changed) co_return sort_out(next, changes);
    const auto put = co_await replace_group(store, rng, next, std::move(got.tag));
    if (put && (*put || mutant("judge_by_object"))) co_return sort_out(next, changes);
    // After a mismatch or an ambiguous write, the next read shows the outcome.
    if (!put) ZEF_CO_TRY(co_await retries.retry(put.error()));
  }
}

}  // namespace

void give_entry(ShardEntry& entry, const WorkerId& next_owner, Slot closed_at, Slot from,
                const FixedBytes<EntryNonceTag, 16>& nonce) {
  if (entry.owner != WorkerId{}) {
    LineageEntry& open = entry.lineage.back();
    ZEF_CHECK(open.worker == entry.owner && !open.to);  // decode_group has checked it
    open.to = std::max(open.from, closed_at);
    if (open.empty() && (open.id == 0 || mutant("empty_range_dropped"))) entry.lineage.pop_back();
  }
  entry.owner = next_owner;
  ++entry.epoch;
  entry.nonce = nonce;
  entry.lineage.push_back({next_owner, entry.epoch, from, std::nullopt});
}

Task<Result<OwnerChanges>> change_owners(Executor& executor, store::ObjectStore& store, Rng& rng,
                                         std::vector<OwnerChange> changes) {
  std::map<std::size_t, std::vector<NamedChange>> by_group;
  for (const OwnerChange& change : changes)
    by_group[group_of(change.shard)].push_back({change, random_id<FixedBytes<EntryNonceTag, 16>>(rng)});
  const auto change = [&](std::size_t i) {
    const auto& [group, of_group] = *std::next(by_group.begin(), static_cast<std::ptrdiff_t>(i));
    return change_group(executor, store, rng, group, of_group);
  };
  ZEF_CO_TRY_ASSIGN(auto& groups, co_await gather<OwnerChanges>(executor, by_group.size(), requests_in_flight, change));
  OwnerChanges out;
  for (OwnerChanges& group : groups) {
    std::ranges::move(group.made, std::back_inserter(out.made));
    std::ranges::move(group.lost, std::back_inserter(out.lost));
  }
  co_return out;
}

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
  ZEF_CO_TRY_ASSIGN(const auto& heads, co_await gather<Result<Versioned<WorkerHead>>>(executor, new_owners.size(),
                                                                                      requests_in_flight, read));
  // A new owner's trimmed slots cannot hold records of a future epoch. A worker that was sealed meanwhile gets no
  // shard.
  std::map<WorkerId, Slot> first_slots;
  for (const auto& head : heads)
    if (head && std::holds_alternative<Active>(head->value.state))
      first_slots.emplace(head->value.worker, head->value.trim);
  // Nor can the slots before its newest checkpoint. No scrub reads those any more, so they may be damaged.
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

Task<Result<std::vector<OwnedShard>>> read_entries(Executor& executor, store::ObjectStore& store,
                                                   std::vector<protocol::ShardId> shards, BlockedShards* blocked) {
  std::set<std::size_t> wanted;
  for (const protocol::ShardId shard : shards) wanted.insert(group_of(shard));
  const std::vector<std::size_t> order(wanted.begin(), wanted.end());
  const auto read = [&](std::size_t i) { return allowing_damage(read_group_patiently(&executor, store, order[i])); };
  ZEF_CO_TRY_ASSIGN(const auto& groups,
                    co_await gather<Result<Versioned<ShardGroup>>>(executor, order.size(), requests_in_flight, read));
  std::vector<OwnedShard> out;
  for (const protocol::ShardId shard : shards) {
    const auto at = static_cast<std::size_t>(std::ranges::find(order, group_of(shard)) - order.begin());
    if (groups[at])
      out.push_back({shard, groups[at]->value.entries[shard.value() % group_size]});
    else
      ZEF_CO_TRY(block(blocked, shard, groups[at].error()));
  }
  co_return out;
}

Task<Result<std::vector<WorkerId>>> list_workers(store::ObjectStore& store) {
  const std::string some_head = head_key(WorkerId{});
  const std::string prefix = some_head.substr(0, some_head.find('/') + 1);
  std::vector<WorkerId> out;
  std::string after;
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const auto& found, co_await list_objects(store, prefix, after, keys_per_list));
    if (found.empty()) co_return out;
    for (const std::string& key : found) {
      const std::string directory = key.substr(0, key.find('/', prefix.size()));
      after = directory + "0";  // '0' follows '/': past everything of this worker, of which there may be much
      const auto worker = WorkerId::parse_hex(directory.substr(prefix.size()));
      if (worker && (out.empty() || out.back() != *worker)) out.push_back(*worker);
    }
  }
}

Task<Result<std::vector<WorkerHead>>> active_workers(Executor& executor, store::ObjectStore& store,
                                                     std::set<WorkerId>& sealed, std::set<WorkerId> alive) {
  ZEF_CO_TRY_ASSIGN(auto& all, co_await list_workers(store));
  co_return co_await active_among(executor, store, std::move(all), sealed, std::move(alive));
}

Task<std::vector<WorkerHead>> active_among(Executor& executor, store::ObjectStore& store, std::vector<WorkerId> workers,
                                           std::set<WorkerId>& sealed, std::set<WorkerId> alive) {
  std::erase_if(workers, [&](const WorkerId& worker) { return sealed.contains(worker) || alive.contains(worker); });
  std::vector<std::optional<Result<Versioned<WorkerHead>>>> heads(workers.size());
  co_await in_parallel(executor, workers.size(), requests_in_flight,
                       [&](std::size_t i) { return await_into(read_head(store, workers[i]), heads[i]); });
  std::vector<WorkerHead> out;
  for (auto& read : heads) {
    if (!*read) continue;  // it may be about to be written
    WorkerHead& head = (*read)->value;
    if (std::holds_alternative<Active>(head.state))
      out.push_back(std::move(head));
    else
      sealed.insert(head.worker);
  }
  co_return out;
}

}  // namespace zef::ledger
