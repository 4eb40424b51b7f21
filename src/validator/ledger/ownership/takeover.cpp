// Why takeover is safe. A shard's entry changes its owner only by compare-and-set of the version that was read
// (take_group), and only after its owner was sealed at some slot k (seal_worker). So every record that the owner
// acknowledged lies in [from, k) of its WAL, which the new lineage covers. A worker whose own head is not Active at the
// end must not serve (begin_worker); if it is sealed later, its WAL fences it. Worker ids are never reused, so an entry
// with this worker as its owner proves that one of its writes succeeded, whatever the response was.
#include "ledger/ownership/takeover.h"

#include <fmt/core.h>

#include <map>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/ownership.h"

namespace zef::ledger {
namespace {

// A sealed worker whose shards this worker may take.
struct Predecessor {
  Slot at = 0;            // k, once sealed
  bool same_name = true;  // take all its shards; otherwise only those assigned to this worker's name
};

struct Takeover : Sealer {
  WorkerIdentity self;
  bool all_shards = false;
  std::map<WorkerId, Predecessor> sealed;
  std::set<WorkerId> others;  // Active workers with other names
  std::map<WorkerId, Error> unsealable;
  BlockedShards* blocked = nullptr;
};

auto sealed_at_start() { return fail(ErrorKind::fenced, "this worker was sealed by another process during start-up"); }

Task<Result<void>> try_put_head(Takeover& takeover, store::Content bytes) {
  const std::string key = head_key(takeover.self.id);
  ZEF_CO_TRY_ASSIGN(const bool created, co_await create_object(takeover.store, key, bytes));
  if (created) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await get_object(takeover.store, key));
  if (!found) co_return fail(ErrorKind::unavailable, key + ": exists, but cannot be read");
  if (found->bytes == *bytes || mutant("reused_worker_id")) co_return Result<void>{};
  const auto other = decode_head(takeover.self.id, found->bytes);
  if (other && !std::holds_alternative<Active>(other->state)) co_return sealed_at_start();
  co_return fail(ErrorKind::refused, fmt::format("{}: this worker id has already been used", key));
}

Task<Result<void>> put_head(Takeover& takeover, bool rotates) {
  const WorkerIdentity& self = takeover.self;
  const WorkerHead head{.version = rotates ? rotating_head_version : head_version,
                        .worker = self.id,
                        .name = self.name,
                        .client_address = self.client_address,
                        .internal_address = self.internal_address,
                        .state = Active{},
                        .nonce = random_id<decltype(WorkerHead::nonce)>(takeover.rng)};
  const store::Content bytes = store::content(encode_head(head));
  co_return co_await patiently(takeover.executor, [&] { return try_put_head(takeover, bytes); });
}

bool is_predecessor(const Takeover& takeover, const WorkerHead& head) {
  return head.name == takeover.self.name || (takeover.all_shards && !mutant("wake_leaves_other_names"));
}

// Classifies an owner, and seals it if it is a predecessor or no longer Active. An Active worker with another name
// keeps its shards.
Task<Result<void>> meet_owner(Takeover& takeover, const WorkerHead& head) {
  ZEF_CHECK(head.worker != takeover.self.id);  // a worker is not its own predecessor
  const bool predecessor = is_predecessor(takeover, head);
  if (!predecessor && std::holds_alternative<Active>(head.state)) {
    takeover.others.insert(head.worker);
    co_return Result<void>{};
  }
  const auto* sealed = std::get_if<Sealed>(&head.state);
  Result<Slot> at = sealed != nullptr ? sealed->at : 0;
  if (sealed == nullptr) at = co_await seal_worker(takeover, head.worker);
  if (!at && is_damage(at.error()) && takeover.blocked != nullptr) {
    takeover.unsealable.emplace(head.worker, at.error());
    co_return Result<void>{};
  }
  ZEF_CO_TRY(at);
  takeover.sealed.emplace(head.worker, Predecessor{*at, predecessor});
  log::info("ledger", "worker {} takes over from worker {}, sealed at slot {}", takeover.self.id.hex(),
            head.worker.hex(), *at);
  co_return Result<void>{};
}

Task<Result<void>> seal_predecessors(Takeover& takeover, const TakeoverPlan& plan) {
  for (const WorkerHead& head : plan.survey->owners) {
    if (!plan.may_seal || !is_predecessor(takeover, head) || !std::holds_alternative<Active>(head.state)) continue;
    const auto allowed = co_await plan.may_seal(head);
    if (allowed) continue;
    (void)co_await seal_worker(takeover, takeover.self.id);  // if this fails, a controller seals it
    co_return allowed;
  }
  for (const WorkerHead& head : plan.survey->owners)
    if (head.worker != takeover.self.id) ZEF_CO_TRY(co_await meet_owner(takeover, head));
  co_return Result<void>{};
}

// Handles an owner that appeared after the survey. If it has this worker's name, both are starting at once. The one
// with the greater id exits, so that they do not seal each other.
Task<Result<void>> meet_newcomer(Takeover& takeover, WorkerId newcomer) {
  ZEF_CO_TRY_ASSIGN(const auto& head, co_await read_head_patiently(takeover.executor, takeover.store, newcomer));
  // A worker that takes all shards may have read the map long ago: a newcomer that has ended since is no rival.
  const bool ended = takeover.all_shards && std::holds_alternative<Sealed>(head.value.state);
  const bool stands_back = head.value.name == takeover.self.name && newcomer < takeover.self.id && !ended;
  if (stands_back && takeover.all_shards)
    co_return fail(ErrorKind::fenced, fmt::format("worker {} is starting at the same time", newcomer.hex()));
  if (stands_back)
    co_return fail(ErrorKind::refused, fmt::format("another process is starting as {} at the same time (worker {}), so "
                                                   "this process exits. Run only one process per worker name",
                                                   takeover.self.name, newcomer.hex()));
  co_return co_await meet_owner(takeover, head.value);
}

// What the takeover does with a map entry.
enum class TakeoverAction { leave, take, block, meet_owner_first };
TakeoverAction claim_of(const Takeover& takeover, const ShardEntry& entry) {
  const bool assigned =
      entry.assigned_to == takeover.self.name || (takeover.all_shards && !mutant("wake_leaves_other_names"));
  if (entry.owner == WorkerId{}) return assigned ? TakeoverAction::take : TakeoverAction::leave;
  if (entry.owner == takeover.self.id || takeover.others.contains(entry.owner)) return TakeoverAction::leave;
  if (takeover.unsealable.contains(entry.owner)) return assigned ? TakeoverAction::block : TakeoverAction::leave;
  const auto sealed = takeover.sealed.find(entry.owner);
  if (sealed == takeover.sealed.end()) return TakeoverAction::meet_owner_first;
  return assigned || sealed->second.same_name ? TakeoverAction::take : TakeoverAction::leave;
}

// Takes all of this worker's shards in a group with one compare-and-set, and returns the updated group.
Task<Result<ShardGroup>> take_group(Takeover& takeover, Versioned<ShardGroup> got) {
  RetryBudget retries(takeover.executor);
  for (bool surveyed = true;; surveyed = false) {
    if (!surveyed)
      ZEF_CO_TRY_SET(got, co_await read_group_patiently(takeover.executor, takeover.store, got.value.group));
    ShardGroup next = got.value;
    std::optional<WorkerId> newcomer;
    bool changed = false;
    for (ShardEntry& entry : next.entries) {
      const TakeoverAction claim = claim_of(takeover, entry);
      if (claim == TakeoverAction::meet_owner_first) newcomer = entry.owner;
      if (newcomer) break;
      if (claim != TakeoverAction::take) continue;
      const auto sealed = takeover.sealed.find(entry.owner);
      ZEF_CHECK(entry.owner == WorkerId{} || sealed != takeover.sealed.end());  // only a sealed owner loses a shard
      give_entry(entry, takeover.self.id, sealed == takeover.sealed.end() ? 0 : sealed->second.at, 0,
                 random_id<decltype(entry.nonce)>(takeover.rng));
      changed = true;
    }
    if (newcomer) {
      ZEF_CO_TRY(co_await meet_newcomer(takeover, *newcomer));
      // The next iteration does not stop at the same owner.
      ZEF_CHECK(takeover.sealed.contains(*newcomer) || takeover.others.contains(*newcomer) ||
                takeover.unsealable.contains(*newcomer));
      continue;
    }
    if (!changed && surveyed) continue;  // a predecessor may have received shards of this group before it was sealed
    if (!changed) co_return next;
    const auto put = co_await replace_group(takeover.store, takeover.rng, next, std::move(got.tag));
    if (put && *put) co_return next;
    // After a mismatch or an ambiguous write, the next read shows the outcome.
    if (!put) ZEF_CO_TRY(co_await retries.retry(put.error()));
  }
}

}  // namespace

Task<Result<std::vector<OwnedShard>>> begin_worker(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                   WorkerIdentity self, TakeoverPlan plan) {
  ZEF_CHECK(self.id != WorkerId{});  // zeros mean that a shard has no owner
  Takeover takeover{{&executor, store, rng, self.id}, self, plan.all_shards, {}, {}, {}, plan.blocked};
  // The head comes first, because every owner in the map must be sealable.
  ZEF_CO_TRY(co_await put_head(takeover, plan.rotates));
  if (!plan.survey) ZEF_CO_TRY_SET(plan.survey, co_await survey_map(executor, store));
  ZEF_CHECK(plan.survey->tags.size() == plan.survey->groups.size());  // each group is replaced in the version read
  if (plan.all_shards || plan.blocked == nullptr)
    for (const auto& [shard, why] : plan.survey->unreadable) ZEF_CO_TRY(block(plan.blocked, shard, why));
  ZEF_CO_TRY(co_await seal_predecessors(takeover, plan));
  const auto take = [&](std::size_t group) {
    return take_group(takeover, {std::move(plan.survey->groups[group]), std::move(plan.survey->tags[group])});
  };
  ZEF_CO_TRY_ASSIGN(auto& taken,
                    co_await gather<ShardGroup>(executor, plan.survey->groups.size(), requests_in_flight, take));
  std::vector<OwnedShard> owned;
  for (ShardGroup& group : taken) {
    for (std::size_t i = 0; i < group_size; ++i) {
      ShardEntry& entry = group.entries[i];
      const TakeoverAction claim = claim_of(takeover, entry);
      ZEF_CHECK(claim != TakeoverAction::meet_owner_first);  // take_group has classified every owner
      if (claim == TakeoverAction::block)
        ZEF_CO_TRY(block(plan.blocked, shard_in(group.group, i), takeover.unsealable.at(entry.owner)));
      if (entry.owner == self.id) owned.push_back({shard_in(group.group, i), std::move(entry)});
    }
  }
  std::optional<Result<Versioned<WorkerHead>>> head;
  std::optional<Result<void>> checked;
  co_await in_parallel(executor, plan.check_taken ? 2 : 1, 2, [&](std::size_t i) {
    return i == 0 ? await_into(read_head_patiently(&executor, store, self.id), head)
                  : await_into(plan.check_taken(owned), checked);
  });
  ZEF_CO_TRY(*head);
  if (!std::holds_alternative<Active>((*head)->value.state)) co_return sealed_at_start();
  if (checked) ZEF_CO_TRY(*checked);
  co_return owned;
}

Task<Result<void>> seal_self(store::ObjectStore& store, Rng& rng, WorkerIdentity self, Slot search_from,
                             Executor* executor) {
  ZEF_CO_TRY(co_await seal_worker({nullptr, store, rng, self.id, executor}, self.id, search_from));
  co_return Result<void>{};
}

}  // namespace zef::ledger
