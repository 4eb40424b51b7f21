#include "worker/upkeep/checkpointer.h"

#include <algorithm>
#include <limits>

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/parallel.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

// Compressing a section takes milliseconds. Sections grow beyond `sections_max`, as a header lists those of 64 shards.
constexpr std::size_t section_bytes = 1U << 20;
constexpr std::size_t sections_max = 256;
constexpr ledger::RecordNumber save_is_due = std::numeric_limits<ledger::RecordNumber>::max();  // in `saved_up_to_`

std::size_t unpacked_bytes(const ledger::CheckpointPart& part) {
  std::size_t bytes = 0;
  for (const ledger::PackedSection& packed : part.state) bytes += packed.section.unpacked;
  return bytes;
}

}  // namespace

Checkpointer::Checkpointer(Parts parts, Options options)
    : parts_(std::move(parts)),
      options_(options),
      save_ended_(parts_.executor),
      may_publish_(parts_.executor),
      last_(parts_.executor.now()) {
  may_publish_.set();
}

void Checkpointer::stop() {
  is_stopped_ = true;
  scope_.clear();
  saved_up_to_.fill(save_is_due);
}

bool Checkpointer::owns_any_of(std::size_t group) const {
  for (std::size_t i = 0; i < ledger::group_size; ++i)
    if (parts_.shards.find(ledger::shard_in(group, i)) != nullptr) return true;
  return false;
}

// A wake reads whole objects. After cooling, a few shards can keep a large one alive, so all are then saved in full.
void Checkpointer::drop_sparse_objects(std::size_t group) {
  constexpr std::size_t slack_bytes = 64U << 10;
  std::map<ledger::CheckpointName, std::size_t> named;
  std::vector<protocol::ShardId> shards;
  std::size_t live = 0, read = 0;
  bool cools = false;
  for (auto it = chains_.lower_bound(ledger::shard_in(group, 0));
       it != chains_.end() && ledger::group_of(it->first) == group; ++it) {
    const auto& [id, chain] = *it;
    const ServedShard* owned = parts_.shards.find(id);
    if (owned == nullptr || chain.objects.empty()) continue;
    shards.push_back(id);
    cools |= owned->shard.tables() != nullptr;
    live += chain.whole_bytes + chain.changes_bytes;
    for (const ledger::CheckpointName& object : chain.objects)
      if (named.emplace(object, sizes_[group][object]).second) read += named.at(object);
  }
  sizes_[group] = std::move(named);
  if (cools && read > 2 * live + slack_bytes)
    for (const protocol::ShardId id : shards) save_whole(id);
}

Task<Result<void>> Checkpointer::save_all() {
  return ledger::run_until_error(parts_.executor, ledger::group_count, saves_at_a_time,
                                 [this](std::size_t group) { return save(group); });
}

void Checkpointer::count_stall(MonotonicTime began) {
  metrics_.stall_max = std::max(metrics_.stall_max, parts_.executor.now() - began);
}

// Must not suspend: the state must match the end of the WAL.
Checkpointer::Taken Checkpointer::take(protocol::ShardId id, ServedShard& owned, Bytes& state) {
  ZEF_CHECK(saving_.test(ledger::group_of(id)));  // two saves would each miss the other's changes
  Taken taken{.shard = id, .epoch = owned.epoch, .end = parts_.log.appended()};
  taken.tables = shard::names_of(owned.shard.tables());
  unverified_[ledger::group_of(id)].objects.add_tables(id, owned.shard.tables(), owned.saved_tables);
  owned.worth_saving = false;
  Chain& chain = chains_[id];
  if (chain.epoch != owned.epoch) chain = {.epoch = owned.epoch, .broken = true};
  if (!chain.broken && !owned.shard.changed()) {
    taken.nothing_new = true;
    return taken;
  }
  // One entry of the chain is reserved for an object that only lists books.
  taken.whole = chain.broken || chain.objects.empty() || chain.objects.size() + 1 >= ledger::checkpoint_objects_max ||
                chain.changes_bytes > chain.whole_bytes / 2 || owned.shard.needs_whole();
  chain.broken = true;  // until it is published
  owned.shard.forget_old_requests();
  shard::Shard::Snapshot snapshot = taken.whole ? owned.shard.take_whole() : owned.shard.take_changes();
  ZEF_CHECK(!owned.shard.changed());  // the next increment starts at this snapshot
  taken.part = {.shard = id, .epoch = owned.epoch, .whole = taken.whole};
  state = std::move(snapshot.bytes);
  ++(taken.whole ? metrics_.whole_shards : metrics_.changed_shards);
  return taken;
}

// Call in every iteration until all positions are known, because the WAL forgets old ones.
void Checkpointer::locate(std::vector<Taken>& all) const {
  for (Taken& taken : all)
    if (!taken.at && taken.end <= parts_.log.confirmed()) taken.at = position_of(taken.end);
}

// Compresses the newest snapshot, and yields after each section.
Task<> Checkpointer::pack_state(std::vector<Taken>& all, Bytes state) {
  const std::size_t size = std::max(section_bytes, state.size() / sections_max + 1);
  for (std::size_t from = 0; from < state.size(); from += size) {
    const MonotonicTime began = parts_.executor.now();
    const ByteView section = ByteView(state).subspan(from, std::min(size, state.size() - from));
    all.back().part.state.push_back(ledger::pack(to_bytes(section)));
    count_stall(began);
    co_await next_iteration(parts_.executor);
    locate(all);
  }
}

// The WAL position of record `end`. All earlier records must be confirmed.
ledger::LogPosition Checkpointer::position_of(ledger::RecordNumber end) const {
  if (end == parts_.log.confirmed()) return {parts_.log.slots_confirmed(), 0};  // none of it is written yet
  if (end == 0) return {};
  const auto position = parts_.log.position_of(end - 1);
  return {position.slot, position.index + 1};
}

// Snapshots the group's shards, and waits until their records are durable.
Task<Result<std::vector<Checkpointer::Taken>>> Checkpointer::take_group(std::size_t group) {
  std::vector<Taken> all;
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const protocol::ShardId id = ledger::shard_in(group, i);
    ServedShard* owned = parts_.shards.find(id);
    if (owned == nullptr) continue;
    const MonotonicTime began = parts_.executor.now();
    Bytes state;
    all.push_back(take(id, *owned, state));
    count_stall(began);
    if (!all.back().nothing_new) co_await pack_state(all, std::move(state));
  }
  ZEF_CO_TRY(co_await parts_.log.drain());
  if (!parts_.note_confirmed()) co_return fail(ErrorKind::cancelled, "this worker has stopped");
  locate(all);
  std::erase_if(all, [this](const Taken& taken) { return find(taken) == nullptr; });
  co_return all;
}

struct Checkpointer::Saving {
  Saving(Checkpointer& all, std::size_t which) : checkpointer(all), group(which) {
    ZEF_CHECK(!all.saving_.test(which));  // one save of a group at a time
    all.saving_.set(which);
  }
  Saving(const Saving&) = delete;
  Saving& operator=(const Saving&) = delete;
  ~Saving() {
    checkpointer.saving_.reset(group);
    checkpointer.save_ended_.set();  // waiters recheck their conditions
    checkpointer.save_ended_.reset();
  }
  Checkpointer& checkpointer;
  std::size_t group;
};

void Checkpointer::save_whole(protocol::ShardId shard) {
  chains_[shard].broken = true;
  saved_up_to_[ledger::group_of(shard)] = save_is_due;
}

void Checkpointer::came_back(protocol::ShardId shard, std::uint64_t epoch) {
  if (Chain& chain = chains_[shard]; chain.epoch + 1 == epoch) chain.epoch = epoch;
  save_whole(shard);
}

Task<Result<std::shared_ptr<void>>> Checkpointer::hold_saves(std::size_t group) {
  while (saving_.test(group)) co_await save_ended_.wait();
  auto saving = std::make_shared<Saving>(*this, group);
  ZEF_CO_TRY(co_await settle_doubt(group));
  co_return std::shared_ptr<void>(std::move(saving));
}

// Completes the group's last save, if that ended during or after its compare-and-set.
Task<Result<void>> Checkpointer::settle_doubt(std::size_t group) {
  ZEF_CHECK(saving_.test(group));  // a later save must not start from the old book lists
  if (in_doubt_[group]) {
    const auto map = co_await ledger::read_group(parts_.store, group);
    if (!map && ledger::is_damage(map.error()) && parts_.on_lost_writes) parts_.on_lost_writes();
    ZEF_CO_TRY(map);
    const InDoubt doubt = std::move(*std::exchange(in_doubt_[group], std::nullopt));
    for (const auto& [epoch, saved] : doubt.shards) {
      const auto& checkpoint = map->value.entries[saved.shard.value() % ledger::group_size].checkpoint;
      ServedShard* owned = parts_.shards.find(saved.shard, epoch);
      if (owned != nullptr && checkpoint && checkpoint->objects.back() == doubt.object)
        Bookkeeper::published(*owned, saved, doubt.books);
    }
  }
  ZEF_CO_TRY(co_await verify(group));
  co_return Result<void>{};
}

// Returns as try_save(). Any later loss of these objects includes the compare-and-set, which the next save notices.
Task<Result<bool>> Checkpointer::verify(std::size_t group) {
  Unverified& last = unverified_[group];
  std::optional<NewObjects::Loss> loss;
  if (!is_verified(group)) ZEF_CO_TRY_SET(loss, co_await last.objects.find_loss(parts_.executor, parts_.store, group));
  std::set<protocol::ShardId> shards = std::exchange(last, {}).shards;
  if (!loss) co_return true;
  log::warning("worker", "the store has lost {}, which a save has just written. Repairing that from memory", loss->key);
  if (!loss->includes_checkpoint) shards.clear();  // another checkpoint would restore no book or table
  co_await prepare_repair(group, std::move(shards));
  co_return !loss->includes_checkpoint;
}

Result<void> Checkpointer::check_verified(Groups groups) const {
  for (std::size_t group = 0; group < groups.size(); ++group)
    if (groups.test(group) && !is_verified(group))
      return fail(ErrorKind::unavailable,
                  fmt::format("the store has not confirmed that it still has the last checkpoint "
                              "of group {}. Run 'zef doctor' to check the store",
                              group));
  return {};
}

Task<> Checkpointer::await_verified(Groups groups, Duration time_max) {
  const MonotonicTime until = parts_.executor.now() + time_max;
  while (!check_verified(groups) && parts_.executor.now() < until)
    co_await save_ended_.wait_for(until - parts_.executor.now());
}

// A group whose compare-and-set has failed stays unverified: only a save compares the map with its last checkpoint.
Task<> Checkpointer::verify_interrupted() {
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    if (is_verified(group)) continue;
    std::optional<InDoubt> doubt = in_doubt_[group];
    std::set<protocol::ShardId> shards = unverified_[group].shards;
    const auto held = co_await hold_saves(group);
    if (!held) co_return;
    if (!doubt) continue;
    doubt->shards.clear();  // their book lists are settled
    in_doubt_[group] = std::move(doubt);
    unverified_[group].shards = std::move(shards);
  }
}

Task<> Checkpointer::finish_verifying(Duration time_max) {
  may_publish_.reset();
  co_await await_verified(Groups().set(), time_max);
  may_publish_.set();
}

// The next save lists the lost checkpoint's books, and releases the slots from which a successor would rebuild them. A
// failure to write them must not hold it up, as it may be the only record of votes. The scrubber's repair tries again.
Task<> Checkpointer::prepare_repair(std::size_t group, std::set<protocol::ShardId> lost) {
  for (const protocol::ShardId shard : lost) {
    chains_.erase(shard);
    save_whole(shard);
  }
  if (parts_.on_lost_writes) parts_.on_lost_writes();
  (void)co_await parts_.books.write_again(group);
}

Task<Result<void>> Checkpointer::save(std::size_t group) {
  while (saving_.test(group) || saving_.count() >= saves_at_a_time) co_await save_ended_.wait();
  const Saving saving(*this, group);
  constexpr int tries_max = 2;
  for (int i = 0; i < tries_max; ++i) {
    ZEF_CO_TRY(co_await settle_doubt(group));
    ZEF_CO_TRY_ASSIGN(const bool saved, co_await try_save(group));
    if (saved) co_return Result<void>{};
  }
  co_return fail(ErrorKind::unavailable, "the store keeps losing checkpoints that it has confirmed");
}

// False: the store has lost the last checkpoint of some shards, so the next try saves them in full.
Task<Result<bool>> Checkpointer::try_save(std::size_t group) {
  drop_sparse_objects(group);  // that an earlier owner has left
  const ledger::RecordNumber up_to = parts_.log.appended();
  if (!owns_any_of(group) || up_to == saved_up_to_[group]) co_return true;  // nothing was logged since
  const ledger::Slot slots = parts_.log.slots_confirmed();
  const std::uint64_t logged = parts_.log.metrics().bytes;
  ZEF_CO_TRY_ASSIGN(auto& taken, co_await take_group(group));
  const ledger::RecordNumber records = parts_.log.confirmed();

  const std::uint32_t first_book = next_number_;
  ZEF_CO_TRY_ASSIGN(const auto& books, co_await write_books(group, taken));
  std::erase_if(taken, [&](const Taken& it) { return !books.contains(it.shard); });
  std::vector<ledger::CheckpointPart> parts;
  for (Taken& it : taken) {
    if (it.nothing_new) continue;
    it.unpacked_bytes = unpacked_bytes(it.part);
    it.part.at = *it.at;
    parts.push_back(std::exchange(it.part, {}));
  }
  std::optional<ledger::CheckpointName> object;
  if (!parts.empty()) {
    object = ledger::CheckpointName{parts_.self, next_number_++};
    const auto bytes = store::content(ledger::encode_checkpoint(group, *object, parts, books));
    parts.clear();
    if (bytes->size() > store::object_size_max / 2)
      log::error("worker",
                 "the checkpoint of group {} has {} MiB, and cannot be saved beyond {} MiB: let idle accounts "
                 "cool, or add workers (docs/operate/scaling.md)",
                 group, bytes->size() >> 20, store::object_size_max >> 20);
    for (const Taken& it : taken) sizes_[group][*object] += it.unpacked_bytes;
    ++metrics_.objects;
    metrics_.bytes += bytes->size();
    ZEF_CO_TRY(co_await ledger::put_checkpoint(parts_.executor, parts_.store, group, *object, bytes));
    unverified_[group].objects.add_checkpoint(group, *object, books, first_book);
  }
  ZEF_CO_TRY(co_await await_anchor(records));
  const auto has_new_tables = [this](const Taken& it) { return find(it) && find(it)->saved_tables != it.tables; };
  if (std::ranges::any_of(taken, has_new_tables)) ZEF_CO_TRY(co_await check_slots());
  co_await may_publish_.wait();
  // This worker could not repair the checkpoint of a shard that has left.
  std::erase_if(taken, [this](const Taken& it) { return find(it) == nullptr; });
  auto published = co_await publish(group, std::move(taken), object, books);
  if (published == true) published = co_await verify(group);
  if (published != true) co_return published;
  saved_up_to_[group] = up_to;
  saved_slots_[group] = slots;
  saved_bytes_[group] = logged;
  drop_sparse_objects(group);
  co_return published;
}

// Lists the slots that no save has checked or replaced. A store that has lost a table with its last writes has also lost
// the slot that names the table, and after the save nobody reads that slot. The final saves share one listing.
Task<Result<void>> Checkpointer::check_slots() {
  const ledger::Slot end = parts_.log.slots_confirmed();
  if (checked_slots_ == end && scope_.running() == 0) co_return Result<void>{};
  ledger::Slot from = end;
  for (std::size_t group = 0; group < ledger::group_count; ++group)
    if (owns_any_of(group)) from = std::min(from, saved_slots_[group]);
  if (checked_slots_ > from) from = checked_slots_ - 1;  // that slot shows a loss since the last check
  const auto key = [this](ledger::Slot slot) { return ledger::slot_key(parts_.self, slot); };
  while (from < end) {
    const auto list = [&] {
      return ledger::list_objects(parts_.store, ledger::directory_of(key(0)), from == 0 ? "" : key(from - 1),
                                  end - from);
    };
    ZEF_CO_TRY_ASSIGN(const auto& keys, co_await ledger::patiently(&parts_.executor, list));
    if (keys.size() == end - from && keys.back() == key(end - 1)) break;
    ZEF_CO_TRY_ASSIGN(const auto& head, co_await ledger::allowing_damage(ledger::read_head(parts_.store, parts_.self)));
    if (!head || head->value.trim <= from) {
      log::warning("worker", "the store has lost WAL slots of this worker, from {} or later", key(from));
      if (parts_.on_lost_writes) parts_.on_lost_writes();
      break;
    }
    from = head->value.trim;  // the collector has deleted the earlier ones
  }
  checked_slots_ = std::max(checked_slots_, end);
  co_return Result<void>{};
}

// A5: a checkpoint is output too. One that a reverted worker published would outlive the slots that expose the revert.
Task<Result<void>> Checkpointer::await_anchor(ledger::RecordNumber records) {
  constexpr Duration wait_max = std::chrono::seconds(30);
  if (parts_.watermark == nullptr || mutant("checkpoint_not_anchored")) co_return Result<void>{};
  if (co_await parts_.watermark->await_releasable(records, parts_.executor.now() + wait_max)) co_return Result<void>{};
  co_return fail(ErrorKind::unavailable, "the anchor has not confirmed this worker's watermark");
}

Task<Result<ledger::BookLists>> Checkpointer::write_books(std::size_t group, const std::vector<Taken>& taken) {
  std::vector<Bookkeeper::Saved> saved;
  for (const Taken& it : taken) saved.push_back({it.shard, it.end});
  return parts_.books.write(group, std::move(saved), next_number_);
}

// Returns as try_save().
Task<Result<bool>> Checkpointer::publish(std::size_t group, std::vector<Taken> taken,
                                         std::optional<ledger::CheckpointName> object, const ledger::BookLists& books) {
  std::vector<ledger::NewCheckpoint> publications;
  std::map<protocol::ShardId, Chain> next;
  std::vector<const Taken*> listed;  // of which the map will name the new object
  for (const Taken& it : taken) {
    Chain chain = chains_[it.shard];
    ZEF_CHECK(it.end <= parts_.log.confirmed());  // R7: the map refers only to durable state
    ZEF_CHECK(it.nothing_new || object);
    ZEF_CHECK(it.nothing_new || it.whole || !chain.objects.empty());  // an increment needs a base
    const auto last = chain.listing || chain.objects.empty() ? chain.listing : std::optional(chain.objects.back());
    chain.closed_lineage = false;
    if (!it.nothing_new) {
      if (it.whole) chain = {.epoch = it.epoch};
      chain.objects.push_back(*object);
      (it.whole ? chain.whole_bytes : chain.changes_bytes) += it.unpacked_bytes;
      chain.broken = false;
      chain.listing.reset();
    }
    std::vector<ledger::CheckpointName> objects = chain.objects;
    if (it.nothing_new && !objects.empty() && objects.size() < ledger::checkpoint_objects_max) {
      // Unchanged shards need the new list too, as their books may have been compacted.
      if (object) chain.listing = *object;
      if (chain.listing) objects.push_back(*chain.listing);
    }
    if (object && !objects.empty() && objects.back() == *object) listed.push_back(&it);
    ZEF_CHECK(objects.size() <= ledger::checkpoint_objects_max);  // or the map cannot be decoded
    publications.push_back({it.shard, it.epoch, *it.at, std::move(objects), last});
    next[it.shard] = std::move(chain);
  }
  if (mutant("stale_checkpoint"))  // what was saved before the shard left
    for (const auto& [shard, chain] : chains_)
      if (ledger::group_of(shard) == group && parts_.shards.find(shard) == nullptr)
        publications.push_back({shard, chain.epoch, {}, chain.objects});
  for (const Taken* it : listed) unverified_[group].shards.insert(it->shard);
  std::set<protocol::ShardId> lost;
  const auto done = co_await ledger::publish_checkpoint(parts_.executor, parts_.store, parts_.rng, parts_.self, group,
                                                        std::move(publications), &lost);
  if (parts_.on_unexpected_map && (done ? done->size() < taken.size() : ledger::is_damage(done.error())))
    parts_.on_unexpected_map(group);
  // That check may turn out harmless. But a stop waits only for a repair, so the final saves start one at once.
  const auto lacks_entry = [&](const Taken& it) {
    return find(it) != nullptr && (done ? std::ranges::count(*done, it.shard) == 0 : ledger::is_damage(done.error()));
  };
  if (is_stopped_ && parts_.on_lost_writes && std::ranges::any_of(taken, lacks_entry)) parts_.on_lost_writes();
  if (!done && object) {
    ZEF_CHECK(!in_doubt_[group]);  // save() has settled the previous one
    InDoubt doubt{.object = *object, .books = books};
    for (const Taken* it : listed) doubt.shards.push_back({it->epoch, {it->shard, it->end}});
    in_doubt_[group] = std::move(doubt);
  }
  if (!done) co_return std::unexpected(done.error());
  for (const protocol::ShardId shard : *done)
    if (const auto found = next.find(shard); found != next.end()) chains_[shard] = std::move(found->second);
  for (const Taken* it : listed) {
    ServedShard* owned = find(*it);
    if (owned == nullptr || std::ranges::find(*done, it->shard) == done->end()) continue;
    owned->saved_tables = it->tables;
    Bookkeeper::published(*owned, {it->shard, it->end}, books);
  }
  if (lost.empty()) co_return true;
  log::warning("worker", "the store has lost a checkpoint of {}. Saving {} shards from memory to repair that",
               ledger::group_key(group), lost.size());
  co_await prepare_repair(group, std::move(lost));
  co_return false;
}

}  // namespace zef::worker
