#include "worker/ownership/moves.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/identity/epochs.h"
#include "ledger/objects/copies.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/wal_comparison.h"

namespace zef::worker {

using namespace protocol;
using ledger::WorkerId;

namespace {

bool is_older(const ledger::ShardCheckpoint& one, const ledger::ShardCheckpoint& other) {
  return std::tie(one.epoch, one.slot, one.record) < std::tie(other.epoch, other.slot, other.record);
}

// Writes a lost epoch again from its copy, and learns it. The next epoch is missing at every start, so its copy is read
// only once a shard turns out to depend on it.
Task<bool> restore_lost_epoch(store::ObjectStore& store, const Network& network) {
  const Epoch lost(network.newest().epoch.value() + 1);
  const std::string key = ledger::epoch_key(lost);
  const auto copy = co_await ledger::read_copy(store, key);
  if (!copy || !*copy) co_return false;
  const auto decision = ledger::decode_object<Adoption>(key, **copy);
  if (!decision) co_return false;
  (void)co_await ledger::keep_epochs(store, network, std::vector<Adoption>(1, *decision));
  if (network.newest().epoch < lost) co_return false;
  log::warning("worker", "{} was lost, and is restored from its copy", key);
  co_return true;
}

}  // namespace

bool lacks_epoch(const ledger::BlockedShards& blocked) {
  return std::ranges::any_of(blocked, [](const auto& one) { return one.second.cause == ErrorCause::unknown_epoch; });
}

Moves::Moves(Parts parts, Handlers handlers, MoveOptions options)
    : parts_(std::move(parts)),
      handlers_(std::move(handlers)),
      options_(options),
      genesis_accounts_(shard::genesis_by_shard(parts_.genesis)),
      wanted_(parts_.executor) {}

Task<Result<Moves::Arriving>> Moves::load(const std::vector<ledger::OwnedShard>& shards,
                                          ledger::BlockedShards* blocked) {
  ZEF_CO_TRY(co_await parts_.epochs.refresh());
  Arriving arriving;
  for (const auto& [id, entry] : shards) {
    Arrival arrival{.owned = {.shard = shard::Shard(id, parts_.network)}, .loaded = entry.checkpoint};
    if (entry.checkpoint)
      arrival.chain.objects = entry.checkpoint->objects;
    else
      arrival.owned.shard.apply_genesis(parts_.genesis, genesis_accounts_[id.value()]);
    arriving.emplace(id, std::move(arrival));
  }
  const auto load_part = [this, &arriving](ShardId id, const ledger::Checkpoint::Part& part) -> Result<void> {
    Arrival& arrival = arriving.at(id);
    parts_.checkpoints.note_size(ledger::group_of(id), arrival.chain.objects[arrival.parts++], part.object_bytes);
    std::size_t& bytes = part.whole ? arrival.chain.whole_bytes : arrival.chain.changes_bytes;
    bytes += part.state.size();
    ZEF_TRY(arrival.owned.shard.load(part.state));
    arrival.owned.saved_tables = shard::names_of(arrival.owned.shard.tables());
    return {};
  };
  const auto load_books = [&arriving](ShardId id, ledger::BookList books) {
    arriving.at(id).owned.books = std::move(books);
  };
  ZEF_CO_TRY(co_await ledger::load_checkpoints(parts_.executor, parts_.store, shards, load_part, load_books, blocked));
  co_return arriving;
}

Result<void> Moves::replay(Arriving& arriving, ShardId id, const ledger::ReadPosition& position, ByteView body) const {
  Arrival& arrival = arriving.at(id);
  ServedShard& owned = arrival.owned;
  auto record = codec::decode<shard::Record>(body);
  if (!record)
    return fail(ErrorKind::corrupt,
                fmt::format("worker {}, slot {}: cannot decode record {}: {}", position.worker.hex(), position.slot,
                            position.index, to_string(record.error())));
  const auto* executed = std::get_if<shard::Executed>(&*record);
  const SequenceNumber next = executed != nullptr ? owned.shard.next(executed->proof->account) : SequenceNumber();
  ZEF_TRY(owned.shard.replay(*record));
  arrival.handed_off = shard::is_hand_over(*record);
  owned.journal.note(0, *record, next, owned.shard);  // durable: below every number of our own log
  return {};
}

bool Moves::may_begin(const ledger::OwnedShard& one) const {
  return one.entry.owner == parts_.self.id && one.entry.epoch > known_[one.shard.value()] &&
         !parts_.shards.find(one.shard) && !leaving_.contains(one.shard);
}

// The first record of each epoch: this worker serves the shard from here on.
void Moves::begin(const ledger::OwnedShard& one, ServedShard owned) {
  const ShardId shard = one.shard;
  const std::uint64_t epoch = one.entry.epoch;
  ZEF_CHECK(one.entry.owner == parts_.self.id);
  // Each epoch starts once, or a replay could not order its records.
  ZEF_CHECK(known_[shard.value()] < epoch || mutant("resume_without_epoch"));
  ZEF_CHECK(!leaving_.contains(shard));          // an unresolved hand-over may still bring its own copy back
  ZEF_CHECK(parts_.anchoring.has_claimed(one));  // A4: no path may skip the claim in the anchor
  known_[shard.value()] = epoch;
  owned.shard.forget_old_requests();
  const shard::Record adopted = shard::Adopted{epoch};
  const auto applied = owned.shard.replay(adopted);
  ZEF_CHECK(applied);  // every state accepts this record
  owned.epoch = epoch;
  owned.adopted = one.entry;
  parts_.shards.add(shard, std::move(owned));
  parts_.log.append({.shard = shard, .shard_epoch = epoch, .body = codec::encode(adopted)});
  handlers_.on_added(shard);
}

// Serves a shard that the map assigns to this worker. Its next checkpoint extends the chain in the map only if
// `arrival` was loaded from that chain.
void Moves::arrive(const ledger::OwnedShard& one, Arrival arrival) {
  const auto& checkpoint = one.entry.checkpoint;
  Checkpointer::Chain& chain = arrival.chain;
  if (chain.objects == (checkpoint ? checkpoint->objects : std::vector<ledger::CheckpointName>{})) {
    chain.epoch = one.entry.epoch;
    if (chain.objects.size() > arrival.parts) chain.listing = chain.objects.back();
    chain.objects.resize(arrival.parts);
    chain.closed_lineage = std::ranges::any_of(one.entry.lineage, [](const auto& it) { return it.to && !it.empty(); });
    parts_.checkpoints.loaded(one.shard, std::move(chain));
  } else if (!arrival.owned.books.empty() && checkpoint && arrival.loaded && !is_older(*checkpoint, *arrival.loaded)) {
    // The books may have been compacted since. If there were none, the journal has the whole history. After a rollback
    // or a repair, the map may name an older checkpoint or none, whose books end before the journal starts.
    arrival.owned.listed_in = checkpoint->objects.back();
  }
  begin(one, std::move(arrival.owned));
}

// ---- adoption of the shards that the map assigns

Task<Result<Moves::Arriving>> Moves::load_and_replay(const std::vector<ledger::OwnedShard>& shards,
                                                     ledger::BlockedShards& blocked) {
  ledger::WalComparison wals(parts_.executor, parts_.store, shards);
  ZEF_CO_TRY_ASSIGN(auto& arriving, co_await load(shards, &blocked));
  const auto deliver = std::bind_front(&Moves::replay, this, std::ref(arriving));
  ZEF_CO_TRY_ASSIGN(const auto count,
                    co_await ledger::replay_lineage(parts_.executor, parts_.store, shards, deliver, {&blocked}));
  ZEF_CO_TRY(co_await wals.finish(blocked));
  if (lacks_epoch(blocked) && co_await restore_lost_epoch(parts_.store, parts_.network)) {  // at most once per epoch
    arriving.clear();
    blocked.clear();
    co_return co_await load_and_replay(shards, blocked);
  }
  replayed_ += count;
  for (auto& [shard, why] : blocked)
    if (why.cause == ErrorCause::unknown_epoch)
      why.message =
          fmt::format("{}: missing, although shard {} depends on it. Run 'zef epoch announce', or restore this object",
                      ledger::epoch_key(Epoch(parts_.network.newest().epoch.value() + 1)), shard.value());
  co_return std::move(arriving);
}

Task<Result<void>> Moves::adopt(std::vector<ledger::OwnedShard> owned) {
  std::erase_if(owned, [this](const ledger::OwnedShard& one) { return !may_begin(one); });
  ledger::BlockedShards blocked;
  ZEF_CO_TRY_ASSIGN(auto& read,
                    co_await ledger::both(&parts_.executor, parts_.anchoring.read(), load_and_replay(owned, blocked)));
  auto& [owners, arriving] = read;
  for (const auto& [shard, entry] : owned)  // a stale entry is the better explanation of a missing object
    if (auto follows = ledger::check_follows(owners.value, shard, entry); !follows)
      blocked.insert_or_assign(shard, std::move(follows.error()));
  const auto is_blocked = [&](const ledger::OwnedShard& one) { return blocked.contains(one.shard); };
  std::vector<ledger::OwnedShard> unusable;
  std::ranges::copy_if(owned, std::back_inserter(unusable), is_blocked);
  std::erase_if(owned, is_blocked);
  ZEF_CO_TRY(co_await parts_.anchoring.renew(owned));
  ZEF_CO_TRY_ASSIGN(auto& refused, co_await parts_.anchoring.claim(std::move(owners), owned));
  blocked.merge(refused);
  for (const ledger::OwnedShard& one : owned)  // after a rollback of the map, a move may have brought it meanwhile
    if (!blocked.contains(one.shard) && may_begin(one)) arrive(one, std::move(arriving.at(one.shard)));
  handlers_.on_arrived();
  ZEF_CO_TRY(co_await note_blocked(std::move(blocked)));
  (void)co_await parts_.anchoring.give_up(std::move(unusable));  // the next attempt repeats it
  co_return Result<void>{};
}

Task<Result<void>> Moves::note_blocked(ledger::BlockedShards blocked) {
  if (blocked.empty()) co_return Result<void>{};
  // A successor's claims and garbage collection look like damage to a worker that was replaced meanwhile.
  if (!mutant("zombie_reports_damage"))
    ZEF_CO_TRY(co_await ledger::patiently(
        &parts_.executor, [this] { return ledger::check_active(parts_.store, parts_.self.id, &parts_.executor); }));
  log::error("worker", "{} shards of {} are blocked, and will be retried: {}", blocked.size(), parts_.self.name,
             blocked.begin()->second.message);
  if (parts_.shards.blocked().empty()) blocked_delays_.reset();
  retry_blocked_at_ = parts_.executor.now() + blocked_delays_.take();
  for (auto& [shard, why] : blocked)
    if (!parts_.shards.find(shard)) parts_.shards.blocked().insert_or_assign(shard, std::move(why));
  co_return Result<void>{};
}

Task<> Moves::watch() {
  for (;;) {
    co_await wanted_.wait_for(options_.watch_period);
    wanted_.reset();
    if (head_check_due()) {
      auto active = co_await ledger::check_active(parts_.store, parts_.self.id, &parts_.executor,
                                                  parts_.anchoring.watermark().stored());
      if (!active && active.error().kind == ErrorKind::fenced) co_return handlers_.on_sealed(std::move(active.error()));
      if (!active) unsealed_ = {};  // repeats the check in the next period
    }
    co_await poll_map();
  }
}

// A confirmed slot proves that this worker is not sealed. Without writes it must read its head, or it could serve stale
// state indefinitely. A worker without shards has no other way to learn of its seal: the map does not name it, and a
// giver that finds its head sealed offers it nothing. Until it exits, no successor takes its place.
bool Moves::head_check_due() {
  constexpr int periods_without_shards = 5;
  const bool awaits_shards = parts_.shards.size() == 0 && !draining_;  // a drain ends with a seal of its own
  const Duration idle_period =
      awaits_shards ? std::min(options_.watch_idle_period, periods_without_shards * options_.watch_period)
                    : options_.watch_idle_period;
  const Unsealed now{parts_.executor.now(), parts_.log.slots_confirmed(), parts_.queries()};
  const bool written = now.confirmed != unsealed_.confirmed;
  const bool asked = now.queries != unsealed_.queries;
  if (!written && !asked && now.at - unsealed_.at < idle_period) return false;
  unsealed_ = now;
  return !written;
}

Task<> Moves::poll_map() {
  std::erase_if(sessions_, [this](const auto& session) {
    return parts_.executor.now() - session.second->since > 2 * options_.prepare_time_max;
  });
  if (!parts_.directory.known()) co_return;
  std::erase_if(parts_.shards.blocked(), [this](const auto& blocked) {
    const ledger::WorkerHead* owner = parts_.directory.owner_of(blocked.first);
    return owner != nullptr && owner->worker != parts_.self.id;
  });
  co_await adopt_named();
  if (!draining()) co_await fail_over_sealed();
}

bool Moves::is_here(ShardId shard) const {
  return parts_.shards.find(shard) != nullptr || leaving_.contains(shard) || being_received_.contains(shard);
}

Task<> Moves::adopt_named() {
  std::vector<ShardId> named;
  const auto& entries = parts_.directory.snapshot().entries;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const ShardId shard(static_cast<std::uint16_t>(i));
    if (entries[i].owner != parts_.self.id || is_here(shard)) continue;
    if (!parts_.shards.blocked().contains(shard) || parts_.executor.now() >= retry_blocked_at_) named.push_back(shard);
  }
  if (named.empty()) co_return;
  const auto left_at = known_;  // before the read
  ledger::BlockedShards blocked;
  auto owned = co_await ledger::read_entries(parts_.executor, parts_.store, std::move(named), &blocked);
  if (!owned) co_return;  // the next poll retries
  for (const auto& [shard, entry] : *owned)
    if (entry.owner == parts_.self.id && entry.epoch <= left_at[shard.value()])
      blocked.emplace(shard, ledger::stale_object(ledger::group_key(ledger::group_of(shard)),
                                                  fmt::format("lacks the move of shard {}", shard.value()))
                                 .error());
  if (!co_await note_blocked(std::move(blocked))) co_return;
  for (const ledger::OwnedShard& one : *owned)
    if (one.entry.owner != parts_.self.id && parts_.shards.blocked().erase(one.shard) > 0)
      parts_.directory.refresh_soon();
  std::erase_if(*owned, [this](const ledger::OwnedShard& one) {
    return one.entry.owner != parts_.self.id || being_received_.contains(one.shard);
  });
  if (owned->empty()) co_return;
  std::vector<ShardId> shards;
  for (const ledger::OwnedShard& one : *owned) shards.push_back(one.shard);
  if (const auto adopted = co_await adopt(std::move(*owned)); !adopted) {
    log::error("worker", "cannot replay the shards assigned to {}: {}", parts_.self.name, adopted.error().message);
    co_return;
  }
  std::erase_if(shards, [this](ShardId shard) { return !parts_.shards.find(shard); });
  if (shards.empty()) co_return;
  log::info("worker", "{} adopted {} shards assigned by the shard map", parts_.self.name, shards.size());
  // Otherwise the next owner would replay both the previous owner's WAL and this one's.
  scope_.spawn(shorten_tails(std::move(shards)));
}

// Any worker resumes the failover of a sealed owner, because the process that started it may have crashed.
Task<> Moves::fail_over_sealed() {
  std::vector<WorkerId> live{parts_.self.id};
  std::map<WorkerId, MonotonicTime> sealed;
  const MonotonicTime now = parts_.executor.now();
  for (const ledger::WorkerHead& head : parts_.directory.snapshot().workers) {
    if (std::holds_alternative<ledger::Active>(head.state)) {
      if (head.worker != parts_.self.id) live.push_back(head.worker);
      continue;
    }
    const auto before = sealed_since_.find(head.worker);
    sealed.emplace(head.worker, before == sealed_since_.end() ? now : before->second);
  }
  sealed_since_ = std::move(sealed);
  std::ranges::sort(live);
  for (const auto& [victim, since] : std::map(sealed_since_)) {
    if (now - since < options_.failover_after) continue;
    const auto changed =
        co_await ledger::fail_over(parts_.executor, parts_.store, parts_.rng, parts_.self.id, victim,
                                   [live](ShardId shard) { return live[shard.value() % live.size()]; });
    if (!changed) log::warning("worker", "failover of worker {} failed: {}", victim.hex(), changed.error().message);
    sealed_since_.erase(victim);
    if (changed ? !parts_.directory.snapshot().damaged.empty() : ledger::is_damage(changed.error()))
      sealed_since_[victim] = now + std::chrono::seconds(30);  // only a repair can help
    parts_.directory.refresh_soon();
  }
}

}  // namespace zef::worker
