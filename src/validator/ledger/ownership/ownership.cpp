#include "ledger/ownership/ownership.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

// A change with the nonce that identifies its result. Retries use the same nonce.
struct NamedChange {
  OwnerChange change;
  FixedBytes<EntryNonceTag, 16> nonce;
};

bool is_unchanged(const ShardEntry& entry, const OwnerChange& change) {
  return entry.owner == change.owner && entry.epoch == change.epoch;
}

// Separates the changes that were made from those that were lost, by the nonces of the group's entries.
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

Task<Result<void>> mark_in_group(store::ObjectStore& store, Rng& rng, const Owners& owners, std::size_t group,
                                 const std::vector<OwnedShard>& entries) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(auto& got, co_await read_group(store, group));
    bool changed = false;
    for (const auto& [shard, expected] : entries) {
      ShardEntry& entry = got.value.entries[shard.value() % group_size];
      if (group_of(shard) != group || entry != expected) continue;
      ZEF_CHECK(entry.owner != WorkerId{});  // only an owner gives up its range
      std::erase_if(entry.lineage, [&](const LineageEntry& range) {
        return range.from == LineageEntry::unused && range.empty() && range.epoch != owners.shards[shard.value()].epoch;
      });
      entry.lineage.back().from = LineageEntry::unused;
      ZEF_COSTLY_CHECK(is_valid_entry(entry));  // an invalid entry would make the whole group unreadable
      changed = true;
    }
    if (!changed) co_return Result<void>{};
    ZEF_CO_TRY_ASSIGN(const bool written, co_await replace_group(store, rng, got.value, std::move(got.tag)));
    if (written) co_return Result<void>{};
  }
}

}  // namespace

void give_entry(ShardEntry& entry, const WorkerId& next_owner, Slot closed_at, Slot from,
                const FixedBytes<EntryNonceTag, 16>& nonce) {
  ZEF_CHECK(next_owner != WorkerId{});  // a shard never loses its owner
  if (entry.owner != WorkerId{}) {
    // decode_group has checked that the last range is the owner's, and open.
    LineageEntry& open = entry.lineage.back();
    ZEF_CHECK(open.worker == entry.owner);
    ZEF_CHECK(!open.to);
    open.to = std::max(open.from, closed_at);
    if (open.empty() && mutant("empty_range_dropped")) entry.lineage.pop_back();
  }
  entry.owner = next_owner;
  ++entry.epoch;
  entry.nonce = nonce;
  entry.lineage.push_back({next_owner, entry.epoch, from, std::nullopt});
  ZEF_COSTLY_CHECK(entry.epoch == 0 || is_valid_entry(entry));  // 0: the stored epoch was the largest, and has wrapped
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

Task<Result<void>> mark_unused(Executor& executor, store::ObjectStore& store, Rng& rng, const Owners& owners,
                               std::vector<OwnedShard> entries) {
  std::set<std::size_t> distinct;
  for (const OwnedShard& one : entries) distinct.insert(group_of(one.shard));
  const std::vector<std::size_t> groups(distinct.begin(), distinct.end());
  co_return co_await run_until_error(executor, groups.size(), requests_in_flight, [&](std::size_t i) {
    return mark_in_group(store, rng, owners, groups[i], entries);
  });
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

}  // namespace zef::ledger
