#include "ledger/map/directory.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/backoff.h"
#include "base/log.h"
#include "store/errors.h"

namespace zef::ledger {

Directory::Directory(Executor& executor, store::ObjectStore& store, Options options)
    : executor_(executor), options_(options), map_(executor, store), wanted_(executor) {}

void Directory::refresh_soon() {
  if (!std::exchange(all_wanted_, true)) wanted_.set();
}

void Directory::refresh_soon(protocol::ShardId shard) {
  if (entry_of(shard) == nullptr) return refresh_soon();
  if (shards_wanted_.empty()) wanted_.set();
  shards_wanted_.insert(shard);
}

bool Directory::names_sealed_owner() const {
  return !std::ranges::all_of(snapshot().workers,
                              [](const WorkerHead& head) { return std::holds_alternative<Active>(head.state); });
}

Task<> Directory::run() {
  // A failover changes other groups than those that were asked for.
  constexpr Duration after_failover = std::chrono::seconds(1);
  Backoff periods(options_.period, options_.idle_period);
  MonotonicTime periodic = executor_.now();  // the next unrequested refresh of all groups
  MonotonicTime all_from = periodic;         // the earliest time for a requested refresh of all groups
  MonotonicTime some_from = periodic;        // the earliest time for a refresh of single shards
  for (;;) {
    const MonotonicTime now = executor_.now();
    const MonotonicTime all_at = all_wanted_ ? all_from : periodic;
    const MonotonicTime next = shards_wanted_.empty() ? all_at : std::min(all_at, some_from);
    if (now < next) {
      wanted_.reset();
      co_await wanted_.wait_for(next - now);
      continue;
    }
    // A periodic refresh reads few heads, so it leaves the shards that were asked for to a refresh of their own.
    const bool all = now >= all_at;
    const bool asked = all && std::exchange(all_wanted_, false);
    std::set<protocol::ShardId> shards;
    if (asked || !all) shards.swap(shards_wanted_);
    auto reading =
        all ? map_.read(asked ? MapReader::all_heads : options_.heads_per_refresh) : map_.read_for(std::move(shards));
    const auto read = co_await std::move(reading);
    if (read && *read) adopt();
    if (!read && !store::is_store_outage(read.error()))
      log::warning("ledger", "cannot read the shard map: {}", read.error().message);
    if (asked || !read || *read) periods.reset();
    const MonotonicTime done = executor_.now();
    some_from = done + options_.period_min;
    if (all) {
      all_from = some_from;
      periodic = done + periods.take();
    } else if (read && (*read || names_sealed_owner())) {
      periodic = std::min(periodic, done + after_failover);
    }
    if (!read) {
      all_wanted_ = true;
      all_from = some_from = done + 2 * options_.period_min;
    }
  }
}

void Directory::adopt() {
  std::map<WorkerId, const WorkerHead*> active;
  for (const WorkerHead& head : snapshot().workers)
    if (std::holds_alternative<Active>(head.state)) active.emplace(head.worker, &head);
  owners_.clear();
  for (const ShardEntry& entry : snapshot().entries) owners_.push_back(active[entry.owner]);
  if (on_change_) on_change_();
}

const WorkerHead* Directory::owner_of(protocol::ShardId shard) const {
  return shard.value() < owners_.size() ? owners_[shard.value()] : nullptr;
}

const std::string* Directory::damage_of(protocol::ShardId shard) const {
  const auto& damaged = snapshot().damaged;
  const auto found = damaged.empty() ? damaged.end() : damaged.find(group_key(group_of(shard)));
  return found == damaged.end() ? nullptr : &found->second.message;
}

const ShardEntry* Directory::entry_of(protocol::ShardId shard) const {
  return shard.value() < snapshot().entries.size() ? &snapshot().entries[shard.value()] : nullptr;
}

}  // namespace zef::ledger
