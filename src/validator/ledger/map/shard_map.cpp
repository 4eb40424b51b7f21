#include "ledger/map/shard_map.h"

#include <algorithm>
#include <numeric>
#include <ranges>

#include "base/check.h"
#include "base/log.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

constexpr std::uint64_t spread = 0x9E3779B97F4A7C15;  // the golden ratio, which scatters neighbouring times

}  // namespace

std::vector<CheckpointName> checkpoints_of(const ShardGroup& group) {
  std::set<CheckpointName> distinct;
  for (const ShardEntry& entry : group.entries)
    if (entry.checkpoint) distinct.insert(entry.checkpoint->objects.begin(), entry.checkpoint->objects.end());
  return {distinct.begin(), distinct.end()};
}

std::vector<WorkerId> MapReader::owners_with(const std::vector<Versioned<ShardGroup>>& changed) const {
  std::vector<const ShardEntry*> entries;
  for (const ShardEntry& entry : snapshot_.entries) entries.push_back(&entry);
  const ShardEntry unowned;
  entries.resize(protocol::shard_count, &unowned);
  for (const Versioned<ShardGroup>& group : changed)
    for (std::size_t i = 0; i < group_size; ++i) entries[group.value.group * group_size + i] = &group.value.entries[i];
  std::set<WorkerId> owners;
  const WorkerId* last = nullptr;  // adjacent shards usually have the same owner
  for (const ShardEntry* entry : entries) {
    if (entry->owner != WorkerId{} && (last == nullptr || *last != entry->owner)) owners.insert(entry->owner);
    last = &entry->owner;
  }
  return {owners.begin(), owners.end()};
}

std::vector<std::size_t> MapReader::choose_heads(const std::vector<WorkerId>& owners, std::size_t active_heads,
                                                 const std::set<WorkerId>& doubted,
                                                 std::vector<Result<WorkerHead>>& heads) {
  ZEF_COSTLY_CHECK(std::ranges::is_sorted(snapshot_.workers, {}, &WorkerHead::worker));  // for the binary search
  std::vector<std::size_t> active;
  std::vector<std::size_t> chosen;
  for (std::size_t i = 0; i < owners.size(); ++i) {
    const auto known = std::ranges::lower_bound(snapshot_.workers, owners[i], {}, &WorkerHead::worker);
    const bool was_active = known != snapshot_.workers.end() && known->worker == owners[i] &&
                            std::holds_alternative<Active>(known->state) && !doubted.contains(owners[i]) &&
                            (snapshot_.damaged.empty() || !snapshot_.damaged.contains(head_key(owners[i])));
    (was_active ? active : chosen).push_back(i);
    if (was_active) heads[i] = *known;
  }
  if (active.empty()) return chosen;
  // Readers start at different times, and so at different heads. Together they read each head often.
  if (!rotation_) rotation_ = static_cast<std::uint64_t>(executor_.now().time_since_epoch().count()) * spread >> 32U;
  for (std::size_t i = std::min(active_heads, active.size()); i > 0; --i)
    chosen.push_back(active[(*rotation_)++ % active.size()]);
  return chosen;
}

Task<Result<bool>> MapReader::read(std::size_t active_heads) {
  std::vector<std::size_t> all(group_count);
  std::iota(all.begin(), all.end(), std::size_t{0});
  return read_groups(std::move(all), active_heads, {});
}

Task<Result<bool>> MapReader::read_for(std::set<protocol::ShardId> shards) {
  ZEF_CHECK(snapshot_.entries.size() == protocol::shard_count);  // the map has been read before
  std::set<std::size_t> groups;
  std::set<WorkerId> owners;
  for (const protocol::ShardId shard : shards) {
    groups.insert(group_of(shard));
    owners.insert(snapshot_.entries.at(shard.value()).owner);
  }
  return read_groups({groups.begin(), groups.end()}, 0, std::move(owners));
}

Task<Result<bool>> MapReader::read_groups(std::vector<std::size_t> wanted, std::size_t active_heads,
                                          std::set<WorkerId> doubted) {
  using MaybeGroup = std::optional<Versioned<ShardGroup>>;
  const auto read = [&](std::size_t i) {
    return allowing_damage(read_group_unless(store_, wanted[i], tags_[wanted[i]]));
  };
  ZEF_CO_TRY_ASSIGN(auto& groups,
                    co_await gather<Result<MaybeGroup>>(executor_, wanted.size(), requests_in_flight, read));
  if (groups.size() == group_count && std::ranges::none_of(groups, [](const auto& group) { return group.has_value(); }))
    co_return std::unexpected(groups.front().error());
  std::vector<Versioned<ShardGroup>> changed;
  auto damaged = snapshot_.damaged;
  std::erase_if(damaged, [](const auto& object) { return object.first.ends_with("/head"); });  // all are read again
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    damaged.erase(group_key(wanted[i]));
    if (!groups[i])
      damaged.emplace(group_key(wanted[i]), groups[i].error());
    else if (*groups[i])
      changed.push_back(std::move(**groups[i]));
  }
  const std::vector<WorkerId> owners = owners_with(changed);
  std::vector<Result<WorkerHead>> heads(owners.size());
  const std::vector<std::size_t> chosen = choose_heads(owners, active_heads, doubted, heads);
  auto fresh = co_await gather_results<Result<Versioned<WorkerHead>>>(
      executor_, chosen.size(), requests_in_flight,
      [&](std::size_t i) { return read_head(store_, owners[chosen[i]]); });
  for (std::size_t i = 0; i < chosen.size(); ++i)
    heads[chosen[i]] = fresh[i] ? Result<WorkerHead>(std::move(fresh[i]->value)) : std::unexpected(fresh[i].error());
  std::vector<WorkerHead> workers;
  for (std::size_t i = 0; i < owners.size(); ++i) {
    if (!heads[i]) {
      if (!is_damage(heads[i].error())) co_return std::unexpected(std::move(heads[i].error()));
      damaged.emplace(head_key(owners[i]), heads[i].error());
      const auto known = std::ranges::find(snapshot_.workers, owners[i], &WorkerHead::worker);
      heads[i] = known != snapshot_.workers.end() ? *known : substitute_head(owners[i]);
    }
    ZEF_CHECK(heads[i]->worker == owners[i]);  // each head was read, kept or substituted
    workers.push_back(std::move(*heads[i]));
  }
  if (changed.empty() && workers == snapshot_.workers &&
      std::ranges::equal(std::views::keys(damaged), std::views::keys(snapshot_.damaged)))
    co_return false;
  for (const auto& [key, why] : damaged)
    if (!snapshot_.damaged.contains(key)) log::warning("ledger", "{}", why.message);
  snapshot_.damaged = std::move(damaged);
  snapshot_.workers = std::move(workers);
  snapshot_.entries.resize(protocol::shard_count);
  for (Versioned<ShardGroup>& group : changed) {
    std::ranges::move(group.value.entries,
                      snapshot_.entries.begin() + static_cast<std::ptrdiff_t>(group.value.group * group_size));
    tags_[group.value.group] = std::move(group.tag);
  }
  co_return true;
}

Task<Result<MapSnapshot>> read_map(Executor& executor, store::ObjectStore& store) {
  MapReader reader(executor, store);
  ZEF_CO_TRY(co_await reader.read());
  if (const auto& damaged = reader.snapshot().damaged; !damaged.empty())
    co_return std::unexpected(damaged.begin()->second);
  co_return std::move(reader).take();
}

Task<Result<MapSurvey>> survey_map(Executor& executor, store::ObjectStore& store) {
  const auto group = [&](std::size_t i) { return allowing_damage(read_group_patiently(&executor, store, i)); };
  ZEF_CO_TRY_ASSIGN(auto& groups,
                    co_await gather<Result<Versioned<ShardGroup>>>(executor, group_count, requests_in_flight, group));
  MapSurvey survey;
  std::set<WorkerId> distinct;
  for (std::size_t number = 0; number < group_count; ++number) {
    auto& one = groups[number];
    if (!one) {
      for (std::size_t i = 0; i < group_size; ++i) survey.unreadable.emplace(shard_in(number, i), one.error());
      continue;
    }
    for (const ShardEntry& entry : one->value.entries)
      if (entry.owner != WorkerId{}) distinct.insert(entry.owner);
    survey.groups.push_back(std::move(one->value));
    survey.tags.push_back(std::move(one->tag));
  }
  if (survey.groups.empty()) co_return std::unexpected(groups.front().error());
  const std::vector<WorkerId> owners(distinct.begin(), distinct.end());
  const auto head = [&](std::size_t i) { return allowing_damage(read_head_patiently(&executor, store, owners[i])); };
  ZEF_CO_TRY_ASSIGN(auto& heads,
                    co_await gather<Result<Versioned<WorkerHead>>>(executor, owners.size(), requests_in_flight, head));
  for (std::size_t i = 0; i < owners.size(); ++i)
    survey.owners.push_back(heads[i] ? std::move(heads[i]->value) : substitute_head(owners[i]));
  co_return survey;
}

}  // namespace zef::ledger
