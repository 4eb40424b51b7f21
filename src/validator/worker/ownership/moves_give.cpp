// The giver's side of a planned move, and draining.
#include "base/log.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "ledger/map/roster.h"
#include "worker/ownership/moves.h"

namespace zef::worker {

using namespace protocol;
using ledger::WorkerId;

Task<> Moves::shorten_tails(std::vector<ShardId> shards) {
  // The next owner reads every slot since the last checkpoint of any of its shards. From some number on, a checkpoint
  // before a move, and after an adoption, is quicker and costs less: a GET is a tenth of a PUT.
  constexpr ledger::Slot slots_worth_reading = 128;
  const auto entries = co_await ledger::read_entries(parts_.executor, parts_.store, std::move(shards));
  if (!entries) co_return;  // only an optimisation
  const ledger::Slot end = parts_.log.slots_confirmed();
  std::set<std::size_t> groups;
  for (const auto& [shard, entry] : *entries) {
    if (entry.owner != parts_.self.id) continue;
    ledger::Slot slots = 0;
    for (const ledger::LineageEntry& line : entry.lineage)
      slots += line.to.value_or(std::max(end, line.from)) - line.from;
    if (slots > slots_worth_reading) groups.insert(ledger::group_of(shard));
  }
  if (groups.empty()) co_return;
  const auto done = std::make_shared<Event>(parts_.executor);
  scope_.spawn(save_groups({groups.begin(), groups.end()}, done));
  co_await done->wait_for(options_.save_time_max);  // a timeout only lengthens the replay
}

Task<> Moves::save_groups(std::vector<std::size_t> groups, std::shared_ptr<Event> done) {
  co_await parts_.checkpoints.save_some(std::move(groups));
  done->set();
}

std::vector<ShardId> Moves::freeze(const std::vector<ShardId>& shards) {
  std::vector<ShardId> frozen;
  for (const ShardId shard : shards) {
    ServedShard* owned = parts_.shards.find(shard);
    if (owned == nullptr) continue;
    ZEF_CHECK(!leaving_.contains(shard));              // a shard is served or leaving, never both
    ZEF_CHECK(being_given_.contains(shard));           // only this move may settle its hand-over
    ZEF_CHECK(owned->epoch == known_[shard.value()]);  // a cancellation resumes at the next epoch
    for (const shard::Record& record : owned->shard.hand_off().records)
      parts_.log.append({.shard = shard, .shard_epoch = owned->epoch, .body = codec::encode(record)});
    leaving_.emplace(shard, parts_.shards.remove(shard));
    handlers_.on_removed(shard);
    frozen.push_back(shard);
  }
  return frozen;
}

// Waits briefly for saves that may yet find a loss, which only this worker could repair. Omits the shards of those
// that take longer.
Task<Result<std::vector<ShardId>>> Moves::freeze_verified(std::vector<ShardId> shards) {
  constexpr Duration wait_max = std::chrono::seconds(2);
  const auto must_stay = [this](ShardId shard) { return !parts_.checkpoints.is_verified(ledger::group_of(shard)); };
  Checkpointer::Groups groups;
  for (const ShardId shard : shards) groups.set(ledger::group_of(shard));
  co_await parts_.checkpoints.await_verified(groups, wait_max);
  if (handlers_.is_repairing()) co_return fail(ErrorKind::refused, "this worker is repairing its store");
  if (std::erase_if(shards, must_stay) > 0 && shards.empty())
    co_return fail(ErrorKind::refused, "the store has not confirmed the last checkpoint of these shards");
  co_return freeze(shards);
}

Task<Result<void>> Moves::give(std::vector<ShardId> shards, WorkerId to) {
  if (to == parts_.self.id) co_return fail(ErrorKind::refused, "a worker cannot move shards to itself");
  std::ranges::sort(shards);
  const auto twice = std::ranges::unique(shards);
  shards.erase(twice.begin(), twice.end());
  std::erase_if(shards, [](ShardId shard) { return shard.value() >= shard_count; });
  // The controller may repeat its request while the receiver catches up.
  if (std::erase_if(shards, [this](ShardId shard) { return being_given_.contains(shard); }) > 0 && shards.empty())
    co_return fail(ErrorKind::refused, "these shards are already being moved");
  being_given_.insert(shards.begin(), shards.end());
  auto given = co_await hand_over(shards, to);
  for (const ShardId shard : shards) being_given_.erase(shard);
  co_return given;
}

Task<Result<void>> Moves::hand_over(const std::vector<ShardId>& shards, WorkerId to) {
  ZEF_CO_TRY_ASSIGN(const auto& head, co_await ledger::read_head(parts_.store, to));
  const auto address = net::parse_address(head.value.internal_address);
  if (!std::holds_alternative<ledger::Active>(head.value.state) || !address)
    co_return fail(ErrorKind::refused, "the recipient is not active");
  co_await shorten_tails(shards);
  net::RpcClient receiver(parts_.executor, parts_.internal_transport, *address);
  const std::uint64_t move = ++last_move_;
  Take take{.giver = parts_.self.id, .move = move};
  for (const ShardId shard : shards)
    if (const ServedShard* owned = parts_.shards.find(shard)) take.shards.push_back({shard, owned->epoch});
  if (take.shards.empty()) co_return fail(ErrorKind::refused, "this worker serves none of these shards");
  const Bytes offer = codec::encode(PeerRequest(std::move(take)));
  ZEF_CO_TRY_ASSIGN(const auto& ready,
                    decode_answer<TakeAnswer>(co_await receiver.call(offer, options_.prepare_time_max)));
  if (!ready.refused.empty()) co_return fail(ErrorKind::refused, ready.refused);

  ZEF_CO_TRY_ASSIGN(const auto& frozen, co_await freeze_verified(shards));
  if (frozen.empty()) co_return fail(ErrorKind::refused, "the shards have already left this worker");
  ZEF_CO_TRY(co_await parts_.log.drain());
  const ledger::RecordNumber records = parts_.log.confirmed();
  const MonotonicTime cancel_at = parts_.executor.now() + options_.cancel_after;
  const HandedOver handed{parts_.self.id, move, parts_.log.slots_confirmed(), {frozen.begin(), frozen.end()}};
  // A5: a hand-over is output too. Unless it is anchored, a revert of this worker's memory could undo it unnoticed.
  const bool may_leave =
      mutant("hand_over_not_anchored") || co_await parts_.anchoring.watermark().await_releasable(records, cancel_at);
  // The response is ignored, because only the map shows the outcome.
  if (may_leave) (void)co_await receiver.call(codec::encode(PeerRequest(handed)), options_.cancel_after);
  co_await settle(frozen, handed.end, cancel_at);
  // A shard that stayed in leaving_ would never be served again.
  ZEF_COSTLY_CHECK(std::ranges::none_of(frozen, [this](ShardId shard) { return leaving_.contains(shard); }));
  co_return Result<void>{};
}

Task<> Moves::settle(std::vector<ShardId> shards, ledger::Slot end, MonotonicTime cancel_at) {
  constexpr Duration settle_pause = std::chrono::milliseconds(200);
  for (;;) {
    std::erase_if(shards, [this](ShardId shard) { return !leaving_.contains(shard); });
    if (shards.empty()) break;
    if (const auto entries = co_await ledger::read_entries(parts_.executor, parts_.store, shards))
      if (co_await sort_out(*entries)) break;
    std::erase_if(shards, [this](ShardId shard) { return !leaving_.contains(shard); });
    if (parts_.executor.now() >= cancel_at) {
      if (mutant("resume_without_epoch")) {
        for (const ShardId shard : shards) come_back({shard, leaving_.at(shard).adopted});
        break;
      }
      std::vector<ledger::OwnerChange> changes;
      for (const ShardId shard : shards)
        changes.push_back({shard, parts_.self.id, leaving_.at(shard).epoch, parts_.self.id, end, end});
      // The entries show the outcome.
      (void)co_await ledger::change_owners(parts_.executor, parts_.store, parts_.rng, std::move(changes));
      if (const auto entries = co_await ledger::read_entries(parts_.executor, parts_.store, shards))
        if (co_await sort_out(*entries)) break;
    }
    co_await sleep_for(parts_.executor, settle_pause);
  }
  parts_.directory.refresh_soon();
  handlers_.on_arrived();
}

Task<bool> Moves::sort_out(const std::vector<ledger::OwnedShard>& entries) {
  std::vector<ledger::OwnedShard> cancelled;
  bool all = true;
  for (const ledger::OwnedShard& one : entries) {
    const auto found = leaving_.find(one.shard);
    if (found == leaving_.end()) continue;
    const std::uint64_t epoch = found->second.epoch;
    if (one.entry.owner == parts_.self.id && one.entry.epoch == epoch) {
      all = false;  // unchanged
    } else if (one.entry.owner == parts_.self.id && one.entry.epoch == epoch + 1) {
      cancelled.push_back(one);  // only this worker's cancellation writes such an entry
    } else {
      leaving_.erase(found);
    }
  }
  if (cancelled.empty()) co_return all;
  auto owners = co_await parts_.anchoring.read();
  if (!owners) co_return false;
  Result<ledger::BlockedShards> refused;
  if (!mutant("cancelled_move_not_anchored")) refused = co_await parts_.anchoring.claim(std::move(*owners), cancelled);
  if (!refused) co_return false;
  for (const ledger::OwnedShard& one : cancelled) {
    if (refused->contains(one.shard))
      leaving_.erase(one.shard);  // see adopt_named
    else
      come_back(one);
  }
  co_return all;
}

void Moves::come_back(const ledger::OwnedShard& one) {
  auto node = leaving_.extract(one.shard);
  ZEF_CHECK(!node.empty());  // no other task resolves this hand-over
  log::info("worker", "the move of shard {} was cancelled by {}", one.shard.value(), parts_.self.name);
  begin(one, std::move(node.mapped()));
  parts_.checkpoints.came_back(one.shard, one.entry.epoch);
  handlers_.on_came_back();
}

// ---- draining

struct Moves::Draining {
  std::size_t running = 0;      // moves
  std::set<WorkerId> declined;  // did not take all that they were offered: they drain too, or are dead
  std::set<WorkerId> sealed;
};

// The owners in the map, and those that started lately and may own nothing yet.
Task<std::vector<WorkerId>> Moves::find_siblings(Draining& state) {
  std::set<WorkerId> found{parts_.self.id};
  for (const ledger::WorkerHead& head : parts_.directory.snapshot().workers)
    if (std::holds_alternative<ledger::Active>(head.state)) found.insert(head.worker);
  if (const auto listed = co_await ledger::active_on_roster(parts_.executor, parts_.store, state.sealed, found))
    for (const ledger::WorkerHead& head : *listed) found.insert(head.worker);
  std::erase_if(found, [&](const WorkerId& one) { return one == parts_.self.id || state.declined.contains(one); });
  co_return std::vector<WorkerId>(found.begin(), found.end());
}

Task<> Moves::give_some(std::vector<ShardId> shards, WorkerId to, std::shared_ptr<Draining> state) {
  const auto given = co_await give(shards, to);
  if (!given)
    log::info("worker", "{} cannot move shards to worker {}: {}", parts_.self.name, to.hex(), given.error().message);
  const auto stays = [this](ShardId shard) { return parts_.shards.find(shard) && !being_given_.contains(shard); };
  if (std::ranges::any_of(shards, stays) && !handlers_.is_repairing()) state->declined.insert(to);
  --state->running;
}

// Works in rounds: the shards that one sibling does not take are offered to the others.
Task<void> Moves::give_all(Duration limit) {
  constexpr Duration successor_poll_period = std::chrono::milliseconds(500);
  draining_ = true;
  const auto state = std::make_shared<Draining>();
  const MonotonicTime wait_until = parts_.executor.now() + options_.successor_wait;
  for (MonotonicTime until = parts_.executor.now() + limit;;) {
    // This also waits for moves that started before the drain, and for a repair.
    while ((state->running > 0 || !being_given_.empty() || handlers_.is_repairing()) && parts_.executor.now() < until)
      co_await sleep_for(parts_.executor, std::chrono::milliseconds(50));
    if (parts_.shards.size() == 0 || parts_.executor.now() >= until) co_return;
    if (mutant("drain_offers_once") && !state->declined.empty()) co_return;
    const std::vector<WorkerId> others = co_await find_siblings(*state);
    if (others.empty()) {
      if (parts_.executor.now() >= wait_until) co_return;
      co_await sleep_for(parts_.executor, successor_poll_period);
      until = parts_.executor.now() + limit;
      continue;
    }
    std::vector<ShardId> shards;
    parts_.shards.for_each([&](ShardId id, const ServedShard&) { shards.push_back(id); });
    const std::size_t parts = std::min(others.size(), shards.size());
    state->running = parts;
    for (std::size_t i = 0; i < parts; ++i) {
      const auto at = [&](std::size_t k) {
        return shards.begin() + static_cast<std::ptrdiff_t>(shards.size() * k / parts);
      };
      scope_.spawn(give_some({at(i), at(i + 1)}, others[i], state));
    }
    co_await sleep_for(parts_.executor, std::chrono::milliseconds(50));
  }
}

}  // namespace zef::worker
