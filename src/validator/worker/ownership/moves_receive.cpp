// The receiver's side of a planned move.
#include "base/log.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "worker/ownership/moves.h"

namespace zef::worker {

using namespace protocol;
using ledger::WorkerId;

Task<TakeAnswer> Moves::prepare(Take take) {
  if (draining()) co_return TakeAnswer{"the recipient is draining"};
  constexpr std::size_t sessions_max = 32;
  if (sessions_.size() >= sessions_max) co_return TakeAnswer{"the recipient has too many moves in progress"};
  std::vector<ShardId> shards;
  for (const OfferedShard& offered : take.shards) {
    if (offered.shard.value() >= shard_count || parts_.shards.find(offered.shard) || leaving_.contains(offered.shard))
      co_return TakeAnswer{"the recipient already owns one of these shards, or has just handed it over"};
    shards.push_back(offered.shard);
  }
  if (take.giver == WorkerId{} || shards.empty()) co_return TakeAnswer{"the request has no source worker or no shards"};
  const auto session = std::make_shared<Session>();
  session->since = parts_.executor.now();
  auto entries = co_await ledger::read_entries(parts_.executor, parts_.store, shards);
  if (!entries) co_return TakeAnswer{entries.error().message};
  ZEF_CHECK(entries->size() == take.shards.size());  // they are matched by position
  ledger::LogFollower::Shards wanted;
  const auto giver = co_await ledger::read_head(parts_.store, take.giver);
  if (!giver) co_return TakeAnswer{giver.error().message};
  ledger::Slot from = std::numeric_limits<ledger::Slot>::max();
  for (std::size_t i = 0; i < shards.size(); ++i) {
    const ledger::ShardEntry& entry = (*entries)[i].entry;
    const std::uint64_t epoch = take.shards[i].epoch;
    if (entry.owner != take.giver || entry.epoch != epoch)
      co_return TakeAnswer{"the shard map lists a different shard owner or shard epoch"};
    const auto needed = ledger::first_needed_slot((*entries)[i], entry.lineage.back(), giver->value);
    if (!needed) co_return TakeAnswer{needed.error().message};
    from = std::min(from, *needed);
    ledger::LogPosition first{.slot = entry.lineage.back().from, .record = 0};
    if (entry.checkpoint && entry.checkpoint->epoch == epoch)
      first = {entry.checkpoint->slot, entry.checkpoint->record};
    if (!wanted.emplace(shards[i], ledger::LogFollower::Wanted{epoch, first}).second)
      co_return TakeAnswer{"a shard is listed twice"};
  }
  auto loaded = co_await load(*entries);
  if (!loaded) co_return TakeAnswer{loaded.error().message};
  session->arriving = std::move(*loaded);
  const auto deliver = std::bind_front(&Moves::replay, this, std::ref(session->arriving));
  const auto closed = co_await ledger::replay_lineage(parts_.executor, parts_.store, std::move(*entries), deliver);
  if (!closed) co_return TakeAnswer{closed.error().message};
  session->follower = std::make_unique<ledger::LogFollower>(parts_.executor, parts_.store, take.giver, from,
                                                            std::move(wanted), deliver);
  // The second pass reads what was written during the first, which leaves little for the hand-over.
  for (int i = 0; i < 2; ++i)
    if (auto read = co_await session->follower->catch_up(); !read) co_return TakeAnswer{read.error().message};
  sessions_[{take.giver, take.move}] = session;
  co_return TakeAnswer{};
}

Task<Result<std::vector<ledger::OwnedShard>>> Moves::take_and_claim(std::vector<ledger::OwnerChange> changes) {
  ZEF_CO_TRY_ASSIGN(auto& read, co_await ledger::both(&parts_.executor, parts_.anchoring.read(),
                                                      ledger::change_owners(parts_.executor, parts_.store, parts_.rng,
                                                                            std::move(changes))));
  std::vector<ledger::OwnedShard>& made = read.second.made;
  if (mutant("move_not_anchored")) co_return made;
  ZEF_CO_TRY_ASSIGN(const auto& refused, co_await parts_.anchoring.claim(std::move(read.first), made));
  std::erase_if(made, [&](const ledger::OwnedShard& one) { return refused.contains(one.shard); });  // see adopt_named
  co_return std::move(made);
}

// Reads the hand-over records, and all before them, from the giver's WAL. Safety therefore does not depend on the message.
Task<HandedOverAnswer> Moves::receive(HandedOver handed) {
  const auto found = sessions_.find({handed.giver, handed.move});
  if (found == sessions_.end()) co_return HandedOverAnswer{};
  const auto session = found->second;
  sessions_.erase(found);
  Result<void> read;
  if (!mutant("take_unread")) read = co_await session->follower->read_to(handed.end);
  if (!read) {
    log::warning("worker", "a move from worker {} was aborted: {}", handed.giver.hex(), read.error().message);
    co_return HandedOverAnswer{};
  }
  std::vector<ledger::OwnerChange> changes;
  for (const ShardId shard : handed.shards) {
    const auto arriving = session->arriving.find(shard);
    if (arriving == session->arriving.end()) continue;
    if (!arriving->second.handed_off && !mutant("take_unread")) continue;
    if (draining_ || parts_.shards.find(shard) || leaving_.contains(shard) || !being_received_.insert(shard).second)
      continue;
    changes.push_back({shard, handed.giver, session->follower->epoch_of(shard), parts_.self.id, handed.end,
                       parts_.log.slots_confirmed()});
  }
  const auto changed = co_await take_and_claim(changes);
  for (const ledger::OwnerChange& change : changes) {
    const bool was_reserved = being_received_.erase(change.shard) > 0;
    ZEF_CHECK(was_reserved);  // one move at a time brings a shard
  }
  if (!changed) {  // if the map did change, adopt_named() reloads the shards
    log::warning("worker", "the outcome of a move from worker {} is unknown: {}", handed.giver.hex(),
                 changed.error().message);
    refresh_soon();
    co_return HandedOverAnswer{};
  }
  HandedOverAnswer answer;
  for (const ledger::OwnedShard& one : *changed) {
    if (!may_begin(one)) continue;
    arrive(one, std::move(session->arriving.at(one.shard)));
    ++answer.taken;
  }
  handlers_.on_arrived();
  parts_.directory.refresh_soon();
  log::info("worker", "{} received {} shards from worker {}", parts_.self.name, answer.taken, handed.giver.hex());
  co_return answer;
}

}  // namespace zef::worker
