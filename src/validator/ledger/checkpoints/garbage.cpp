// Why nothing that is needed is deleted.
//
// Slots. In a live WAL, all slots below the lowest that any lineage covers are in checkpoints, because a shard owner
// truncates a lineage only when it publishes one. Later entries start with records that are not written yet. `trim` is
// raised by compare-and-set of the Active worker head before the first deletion, so a sealer never probes a deleted
// slot, and a worker that is being sealed stops trimming. A sealed WAL's head is read before the map, so every entry
// under which it confirmed a record is in that map, or has been truncated since. The SEAL and the head are permanent:
// they fence the worker if it resumes.
//
// Checkpoints. One is deleted when the map does not refer to it and never can. Either its worker has published a newer
// one in this shard group (its compare-and-sets are sequential, each on the previous one's result), or the worker is sealed
// and owns nothing in the group, so that its writes in flight fail.
//
// Books. The same argument holds, with the lists in each shard's newest checkpoint in place of the map. A worker
// numbers its books and checkpoints from one counter. A checkpoint lists only books that were written for it, or that
// its shards' previous checkpoints listed.
//
// A collector that was frozen after it read the map takes a later worker's live checkpoint for garbage, once that
// worker is sealed. So a sighting never suffices: an object is deleted only by a later pass, whose map was read after
// the sighting. With notes, the order of the reads ensures that, whatever the clocks say (G1).
#include "ledger/checkpoints/garbage.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/text.h"
#include "ledger/anchor/anchor.h"
#include "ledger/checkpoints/checkpoint.h"
#include "ledger/map/map_objects.h"
#include "ledger/map/roster.h"
#include "ledger/ownership/fencing.h"

namespace zef::ledger {
namespace {

constexpr std::size_t garbage_keys_per_list = 1000;
constexpr std::size_t keys_per_list_max = 100'000;    // some providers read all keys of a log for each page
constexpr std::size_t noted_logs_per_pass_max = 256;  // a short-lived worker must finish a pass to save its notes

// Parses the last component of a checkpoint's or book's key. Empty if it has another form.
std::optional<CheckpointName> name_in(std::string_view key) {
  const std::string_view name = key.substr(key.rfind('/') + 1);
  constexpr std::size_t number_at = WorkerId::size * 2 + 1;
  const auto worker = WorkerId::parse_hex(name.substr(0, number_at - 1));
  if (!worker || name.size() != number_at + 8) return std::nullopt;
  const auto number = parse_integer<std::uint32_t>(name.substr(number_at), 16).value_or(0);
  if (!checkpoint_key(0, *worker, number).ends_with(name)) return std::nullopt;  // not the canonical spelling
  return CheckpointName{*worker, number};
}

// Reports a damaged object. What depends on it is kept, and the pass continues with the rest.
template <class T>
bool skips_damage(const Result<T>& step) {
  if (step || !is_damage(step.error()) || mutant("damage_stops_collection")) return false;
  log::warning("ledger", "garbage collection skips a damaged object: {}", step.error().message);
  return true;
}

// Whether any lineage covers a slot of this WAL below `end`.
bool needs_slot_below(const std::vector<Versioned<ShardGroup>>& groups, const WorkerId& worker, Slot end) {
  for (const auto& group : groups)
    for (const ShardEntry& entry : group.value.entries)
      for (const LineageEntry& range : entry.lineage)
        if (range.from < end && range.worker == worker && !range.empty()) return true;
  return false;
}

Task<Result<void>> delete_one(store::ObjectStore& store, const std::string& key, std::uint64_t& count) {
  if (auto gone = co_await store.del(key); !gone) co_return store_error(key, std::move(gone.error()));
  ++count;
  co_return Result<void>{};
}

}  // namespace

Task<Result<void>> delete_all(Executor& executor, store::ObjectStore& store, const std::vector<std::string>& keys,
                              std::uint64_t& count) {
  std::uint64_t deleted = 0;
  auto outcome = co_await run_until_error(executor, keys.size(), requests_in_flight,
                                          [&](std::size_t i) { return delete_one(store, keys[i], deleted); });
  count += deleted;
  co_return outcome;
}

// Records that the slots below `garbage_end` are garbage now. Returns the same bound as it was a grace period ago.
Slot GarbageCollector::old_enough(const WorkerId& worker, Slot garbage_end) {
  if (noted_) return noted_->see_slots(worker, garbage_end);
  auto& since = garbage_since_[worker];
  const MonotonicTime now = parts_.executor.now();
  if (since.empty() || since.back().second < garbage_end) since.emplace_back(now, garbage_end);
  Slot result = 0;
  while (!since.empty() && since.front().first + grace_ <= now) {
    result = since.front().second;
    if (since.size() == 1 || since[1].first + grace_ > now) break;
    since.pop_front();
  }
  return result;
}

bool GarbageCollector::old_enough(const std::string& key) {
  if (noted_) return noted_->see_object(key);
  const MonotonicTime now = parts_.executor.now();
  return unnamed_since_.emplace(key, now).first->second + grace_ <= now;
}

Task<Result<void>> GarbageCollector::read_view() {
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners(parts_.store));  // A1: first, or it may lead the map
  for (std::size_t group = 0; group < group_count; ++group) {
    auto got = co_await read_group_unless(parts_.store, group, groups_[group].tag);
    unreliable_[group] = skips_damage(got);
    if (unreliable_[group]) continue;
    if (!got) co_return std::unexpected(std::move(got.error()));
    if (*got) {
      groups_[group] = std::move(**got);
      needed_from_.clear();  // also if a later group cannot be read
    }
    for (std::size_t i = 0; i < group_size && !unreliable_[group] && !mutant("collect_by_stale_map"); ++i)
      unreliable_[group] =
          skips_damage(check_follows(owners.value, shard_in(group, i), groups_[group].value.entries[i]));
  }
  if (!needed_from_.empty()) co_return Result<void>{};
  for (const auto& group : groups_) {
    for (const ShardEntry& entry : group.value.entries) {
      for (const LineageEntry& line : entry.lineage) {
        if (line.empty()) continue;
        const auto [at, added] = needed_from_.emplace(line.worker, line.from);
        if (!added) at->second = std::min(at->second, line.from);
      }
    }
  }
  co_return Result<void>{};
}

Task<Result<std::vector<GarbageCollector::SealedLog>>> GarbageCollector::sealed_logs() {
  std::vector<SealedLog> result;
  if (!all_logs_) co_return result;
  ZEF_CO_TRY_ASSIGN(const auto& workers, co_await list_workers(parts_.store));
  for (const WorkerId& worker : workers) {
    if (finished_.contains(worker)) continue;
    logs_left_ = noted_ && result.size() == noted_logs_per_pass_max;
    if (logs_left_) break;
    const auto head = co_await read_head(parts_.store, worker);
    if (skips_damage(head)) continue;
    ZEF_CO_TRY(head);
    if (const auto* sealed = std::get_if<Sealed>(&head->value.state)) result.push_back({worker, sealed->at});
  }
  co_return result;
}

Task<Result<void>> GarbageCollector::collect(Slot confirmed) {
  ZEF_CO_TRY_ASSIGN(const auto& sealed, co_await sealed_logs());  // first, so that the map has all their ranges
  ZEF_CO_TRY(co_await read_view());
  all_logs_ = !unreliable_[0] && groups_.front().value.entries.front().owner == parts_.self;

  const auto own = needed_from_.find(parts_.self);
  if (own != needed_from_.end()) {
    const auto trimmed = co_await trim(
        parts_.self, std::min(mutant("delete_covered") ? confirmed : own->second, confirmed), std::nullopt);
    if (!skips_damage(trimmed)) ZEF_CO_TRY(trimmed);
  }
  for (const SealedLog& log : sealed) {
    const auto needed = needed_from_.find(log.worker);
    const Slot garbage_end = needed == needed_from_.end() ? log.end : std::min(needed->second, log.end);
    const auto trimmed = co_await trim(log.worker, garbage_end, log.end);
    if (!skips_damage(trimmed)) ZEF_CO_TRY(trimmed);
  }
  if (noted_ && mutant("notes_read_after_map")) {
    ZEF_CO_TRY_ASSIGN(const auto& late, co_await read_garbage_notes(parts_.store));
    noted_.emplace(late.notes, parts_.executor, grace_);
  }
  std::uint64_t book_bytes = 0;
  for (std::size_t group = 0; group < group_count; ++group) {
    const Versioned<ShardGroup>& now = groups_[group];
    Swept& swept = swept_[group];
    if (unreliable_[group] || now.value.entries.front().owner != parts_.self) {
      swept = {};
      continue;
    }
    // Listings are billed, and an idle validator's would never change.
    if (!swept.clean || swept.tag != now.tag) {
      swept = {.tag = now.tag, .clean = true};
      if (auto done = co_await delete_checkpoints(now.value, swept); !done) {
        swept = {};
        if (!skips_damage(done)) co_return done;
      }
    }
    book_bytes += swept.book_bytes;
  }
  metrics_.book_bytes = book_bytes;
  co_return co_await delete_tables();
}

Task<Result<void>> GarbageCollector::delete_tables() {
  if (!parts_.find_replaced_tables) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await parts_.find_replaced_tables());
  replaced_tables_.insert(found.begin(), found.end());
  std::vector<std::string> ripe;
  for (const std::string& key : replaced_tables_)
    if (old_enough(key) || mutant("tables_without_grace")) ripe.push_back(key);
  ZEF_CO_TRY(co_await delete_all(parts_.executor, parts_.store, ripe, metrics_.tables));
  for (const std::string& key : ripe) {
    replaced_tables_.erase(key);
    unnamed_since_.erase(key);
  }
  co_return Result<void>{};
}

Task<Result<bool>> GarbageCollector::collect_with_notes(Slot confirmed, Duration since_last) {
  // G1: the notes are read first, so that every sighting in them predates this pass's map.
  ZEF_CO_TRY_ASSIGN(auto& stored, co_await read_garbage_notes(parts_.store));
  if (!is_pass_due(stored.notes, parts_.executor.wall_now(), since_last)) co_return false;
  noted_.emplace(stored.notes, parts_.executor, grace_);
  finished_.insert(stored.notes.finished.begin(), stored.notes.finished.end());
  all_logs_ = true;
  logs_left_ = false;
  ZEF_CO_TRY(co_await collect(confirmed));
  ZEF_CO_TRY(co_await delete_probes());
  GarbageNotes next = noted_->notes(finished_);
  if (logs_left_) next.last_pass_ms = stored.notes.last_pass_ms;  // the next activation continues
  ZEF_CO_TRY(co_await write_garbage_notes(parts_.store, parts_.rng, std::move(next), std::move(stored.tag)));
  co_return true;
}

// A probe that finds its object gone fails, so deleting one too early is safe.
Task<Result<void>> GarbageCollector::delete_probes() {
  ZEF_CO_TRY_ASSIGN(auto& keys, co_await list_objects(parts_.store, probe_prefix, "", garbage_keys_per_list));
  std::erase_if(keys, [this](const std::string& key) { return !old_enough(key); });
  std::uint64_t deleted = 0;
  co_return co_await delete_all(parts_.executor, parts_.store, keys, deleted);
}

Task<Result<void>> GarbageCollector::trim(WorkerId worker, Slot garbage_end, std::optional<Slot> sealed_at) {
  if (unreliable_.any()) co_return Result<void>{};  // the right version of that group may need any slot
  const Slot ripe = std::min(old_enough(worker, garbage_end), garbage_end);
  const bool whole_log = sealed_at && ripe == *sealed_at;
  const Slot end = whole_log ? ripe : ripe - ripe % trim_block_slots;
  ZEF_CHECK(!sealed_at || end <= *sealed_at);                             // G2: the SEAL stays, to fence a zombie
  ZEF_COSTLY_CHECK(end == 0 || !needs_slot_below(groups_, worker, end));  // no lineage needs a deleted slot
  ZEF_CO_TRY_ASSIGN(auto& head, co_await read_head(parts_.store, worker));
  if (!sealed_at && !std::holds_alternative<Active>(head.value.state))
    co_return fail(ErrorKind::fenced, "this worker was sealed by another process");
  const Slot begin = head.value.trim;
  if (end > begin) {
    head.value.trim = end;
    head.value.version = std::max(head.value.version, head_version);
    for (std::size_t group = 0; group < group_count; ++group)
      head.value.trim_revisions[group] = groups_[group].value.revision;
    ZEF_CO_TRY_ASSIGN(const bool raised, co_await replace_head(parts_.store, parts_.rng, std::move(head)));
    if (!raised) co_return Result<void>{};  // the head has changed; the next pass retries
  }
  const Slot deletable = std::max(begin, end);
  if (deletable > 0 || whole_log) ZEF_CO_TRY(co_await delete_slots(worker, deletable, whole_log));
  if (whole_log && noted_ && mutant("seal_deleted")) (void)co_await parts_.store.del(slot_key(worker, end));
  if (whole_log) {
    finished_.insert(worker);
    garbage_since_.erase(worker);
  }
  co_return Result<void>{};
}

// Deletes all slots below `end`, including leftovers of interrupted passes and late PUTs. The listing's pages grow, so
// a large backlog needs few requests and a usual pass one small request. With `sealed`, `end` is the SEAL, and slots
// beyond it are deleted too.
Task<Result<void>> GarbageCollector::delete_slots(WorkerId worker, Slot end, bool sealed) {
  ZEF_CHECK(unreliable_.none());  // a damaged or stale group may hide a lineage
  const std::string prefix = directory_of(slot_key(worker, 0));
  const std::string stop = slot_key(worker, end);
  std::string after;
  for (std::size_t limit = garbage_keys_per_list;; limit = std::min(limit * 10, keys_per_list_max)) {
    ZEF_CO_TRY_ASSIGN(auto& keys, co_await list_objects(parts_.store, prefix, after, limit));
    const bool last = keys.size() < limit || keys.back() >= stop;
    std::erase_if(keys, [&](const std::string& key) { return sealed ? key == stop : key >= stop; });
    ZEF_CO_TRY(co_await delete_all(parts_.executor, parts_.store, keys, metrics_.slots));
    if (last) co_return Result<void>{};
    after = std::move(keys.back());
  }
}

struct GarbageCollector::Named {
  std::set<CheckpointName> objects;
  std::map<WorkerId, std::uint32_t> newest;  // the number of each worker's newest checkpoint in the map
  std::set<WorkerId> owners;
};

Task<Result<void>> GarbageCollector::delete_checkpoints(const ShardGroup& group, Swept& swept) {
  ZEF_CHECK(!unreliable_[group.group]);                   // a stale group lacks the newest checkpoints
  ZEF_CHECK(group.entries.front().owner == parts_.self);  // each group has one collector
  Named checkpoints;
  std::set<CheckpointName> last;  // they list the books
  for (const ShardEntry& entry : group.entries) {
    checkpoints.owners.insert(entry.owner);
    if (!entry.checkpoint) continue;
    checkpoints.objects.insert(entry.checkpoint->objects.begin(), entry.checkpoint->objects.end());
    last.insert(entry.checkpoint->objects.back());
  }
  for (const CheckpointName& name : checkpoints.objects)
    checkpoints.newest[name.worker] = std::max(checkpoints.newest[name.worker], name.number);
  Named books{{}, checkpoints.newest, checkpoints.owners};
  for (const CheckpointName& name : last) {
    ZEF_CO_TRY_ASSIGN(const auto& lists, co_await read_book_lists(parts_.store, group.group, name));
    for (const auto& [shard, list] : lists)
      for (const BookName& book : list)
        if (books.objects.insert({book.worker, book.number}).second) swept.book_bytes += book.bytes;
  }
  if (mutant("delete_listed_books")) books.objects.clear();
  ZEF_CO_TRY(
      co_await delete_unnamed(directory_of(book_key(group.group, WorkerId{}, 0)), books, metrics_.books, swept.clean));
  const std::string prefix = directory_of(checkpoint_key(group.group, WorkerId{}, 0));
  co_return co_await delete_unnamed(prefix, checkpoints, metrics_.checkpoints, swept.clean);
}

Task<Result<void>> GarbageCollector::delete_unnamed(std::string prefix, const Named& named, std::uint64_t& count,
                                                    bool& clean) {
  std::map<WorkerId, bool> sealed;
  std::string after;
  for (;;) {
    ZEF_CO_TRY_ASSIGN(auto& keys, co_await list_objects(parts_.store, prefix, after, garbage_keys_per_list));
    std::vector<std::string> ripe;
    std::size_t unnamed = 0;
    for (const std::string& key : keys) {
      const auto name = name_in(key);
      if (!name) continue;
      if (named.objects.contains(*name)) {
        unnamed_since_.erase(key);
        continue;
      }
      ++unnamed;
      bool over = named.newest.contains(name->worker) && name->number < named.newest.at(name->worker);
      if (!over && !named.owners.contains(name->worker)) {
        if (!sealed.contains(name->worker)) {
          const auto head = co_await read_head(parts_.store, name->worker);
          if (!skips_damage(head)) ZEF_CO_TRY(head);
          sealed[name->worker] = head && std::holds_alternative<Sealed>(head->value.state);
        }
        over = sealed.at(name->worker);
      }
      if (over && old_enough(key)) ripe.push_back(key);
    }
    ZEF_CO_TRY(co_await delete_all(parts_.executor, parts_.store, ripe, count));
    for (const std::string& key : ripe) unnamed_since_.erase(key);
    if (unnamed > ripe.size()) clean = false;
    if (keys.size() < garbage_keys_per_list) co_return Result<void>{};
    after = std::move(keys.back());
  }
}

}  // namespace zef::ledger
