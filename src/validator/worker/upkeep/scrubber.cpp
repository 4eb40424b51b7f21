#include "worker/upkeep/scrubber.h"

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/identity/epochs.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/seat.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/copies.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/parallel.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/ownership.h"
#include "tables/scan.h"
#include "tables/scrub.h"

namespace zef::worker {

using protocol::ShardId;

namespace {

constexpr int last_passes_max = 4;                             // for a repair that fails, or finds another loss
constexpr Duration last_pass_delay = std::chrono::seconds(2);  // grows by this much with each failure
constexpr std::size_t tables_repaired_max = 16;                // at a time
constexpr std::size_t objects_listed_max = 1U << 20;           // a repair reads the objects beyond these

// Whether `stored` is a version of the entry under which the shard was adopted.
bool is_same_ownership(const ledger::ShardEntry& adopted, const ledger::ShardEntry& stored) {
  return stored.owner == adopted.owner && stored.epoch == adopted.epoch && stored.range_id() == adopted.range_id();
}

// A9. Errors: corrupt (neither ballot is intact), and those of the store.
Task<Result<void>> repair_ballot(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& compared, co_await ledger::compare_ballots(store));
  if (compared.damage.empty() && !compared.copy_lags) co_return Result<void>{};
  ZEF_CO_TRY(co_await ledger::copy_ballot(store, store));
  if (!compared.damage.empty()) log::warning("worker", "{}; it has been repaired", compared.damage);
  co_return Result<void>{};
}

Task<Result<void>> repair_newcomer(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(auto& intact, co_await ledger::find_repair(store, ledger::newcomer_key));
  if (!intact) co_return Result<void>{};
  co_return co_await ledger::repair_object(store, ledger::newcomer_key, store::content(std::move(*intact)));
}

}  // namespace

Scrubber::Scrubber(Parts parts, Duration period, bool rests)
    : parts_(std::move(parts)),
      period_(period),
      schedule_(parts_.executor, period, rests ? &parts_.store : nullptr),
      next_scrub_(parts_.executor.now() + period),
      wanted_(parts_.executor),
      finished_(parts_.executor) {
  scope_.spawn(run());
}

void Scrubber::scrub_soon() {
  next_scrub_ = parts_.executor.now();
  wanted_.set();
}

void Scrubber::scrub_all_soon() {
  everything_ = true;
  scrub_soon();
}

void Scrubber::repair_soon() {
  repair_wanted_ = true;
  scrub_soon();
}

void Scrubber::suspect(const tables::TableId& table) {
  if (suspect_tables_.try_emplace(table).second) wanted_.set();
}

void Scrubber::check_note_soon() {
  if (!std::exchange(note_wanted_, true)) wanted_.set();
}

void Scrubber::check_group_soon(std::size_t group) {
  wanted_groups_.set(group);
  wanted_.set();
}

void Scrubber::compare_with_directory() {
  ZEF_CHECK(parts_.directory.known());
  parts_.shards.for_each([this](ShardId id, const ServedShard& owned) {
    if (parts_.directory.entry_of(id)->range_id() != owned.adopted.range_id()) check_group_soon(ledger::group_of(id));
  });
  for (std::size_t group = 0; group < ledger::group_count; ++group)
    if (parts_.directory.damage_of(ledger::shard_in(group, 0)) != nullptr) check_group_soon(group);
  if (parts_.directory.snapshot().damaged.contains(ledger::head_key(parts_.self))) scrub_soon();
}

Task<> Scrubber::finish() {
  finishing_ = true;
  wanted_.set();
  if (finished_.is_set() && repair_wanted_) {
    finished_.reset();
    scope_.spawn(make_passes());
  }
  co_await finished_.wait();
}

Result<void> Scrubber::outcome() const {
  // Not damage(): the directory may predate the repair, and also shows the damage of other workers.
  const bool has_left_damage = has_repaired_ && !own_damage().empty();
  if (!is_repairing() && !has_left_damage) return {};
  return fail(ErrorKind::corrupt,
              "the store has lost objects, and this worker could not repair all of them. Run 'zef doctor'");
}

std::string Scrubber::damage() const {
  if (const auto& map = parts_.directory.snapshot().damaged; !map.empty()) return map.begin()->second.message;
  return own_damage();
}

std::string Scrubber::own_damage() const {
  for (const auto& [table, why] : suspect_tables_)
    if (!why.empty()) return why;
  if (!unrepaired_.empty()) return unrepaired_;
  if (is_repairing()) return "the store has lost objects, which this worker is repairing from memory. Keep it running";
  return damaged_books_.empty() ? unrepaired_before_ : damaged_books_.begin()->second;
}

Task<> Scrubber::run() {
  if ((co_await schedule_.resume()).value_or(false)) scrub_soon();
  // Until its repair, a vote has only one record. The next full scrub repeats an attempt that fails.
  (void)co_await repair_ballot(parts_.store);
  co_await make_passes();
}

Task<> Scrubber::make_passes() {
  Backoff delays(std::chrono::seconds(1), std::chrono::minutes(1));
  DamagedObjects older_damage = damaged_objects();  // than the current repair
  std::string older_unrepaired = unrepaired_;
  int repeats = 0;  // of that repair
  for (int last_passes = 0; last_passes == 0 || (is_repairing() && last_passes < last_passes_max);) {
    const bool last = finishing_;
    if (last && ++last_passes == 1) co_await check_newest_epoch();
    wanted_.reset();
    if (!last && (note_wanted_ || parts_.executor.now() >= next_scrub_)) co_await read_note();
    const MonotonicTime now = parts_.executor.now();
    if (std::exchange(repair_wanted_, false) && !mutant("never_scrubs")) repairing_ = true;
    const bool full = (repairing_ || (!last && now >= next_scrub_)) && !mutant("never_scrubs");
    if (now >= next_scrub_) next_scrub_ = now + period_;
    const Groups groups = std::exchange(wanted_groups_, {});
    const bool is_repair = repairing_;
    Result<void> done;
    if (full) co_await schedule_.begin();
    if (full || groups.any()) done = co_await pass(full ? ~Groups() : groups, full);
    if (full && done && !repair_wanted_) schedule_.end();
    resuming_ = false;
    if (done && std::ranges::any_of(suspect_tables_, [](const auto& it) { return it.second.empty(); }))
      done = co_await scrub_tables(false);
    if (done) co_await write_note(full);
    if (!done && done.error().kind == ErrorKind::fenced) {
      parts_.on_fenced(std::move(done.error()));
      break;
    }
    if (done) delays.reset();
    // The store may be losing the repair's own writes too.
    const bool has_lost_more =
        !std::ranges::includes(older_damage, damaged_objects()) || (repair_wanted_ && last_passes > 1);
    const bool has_failed = (is_repair && has_lost_more) || (!unrepaired_.empty() && unrepaired_ != older_unrepaired);
    if (done && has_failed && last_passes < last_passes_max && ++repeats < last_passes_max) {
      repair_soon();
      co_await sleep_for(parts_.executor, std::max(repeats, last_passes) * last_pass_delay);
    } else if (done) {
      repeats = 0;
      older_unrepaired = unrepaired_;
      older_damage = damaged_objects();
    }
    const Duration pause = done ? next_scrub_ - parts_.executor.now() : delays.take();
    if (!done) {
      if (!store::is_store_outage(done.error()))
        log::warning("worker", "the scrub stopped early: {}", done.error().message);
      if (done.error().kind == ErrorKind::io && done.error().object == ledger::owners_key && full)
        unrepaired_ = done.error().message;  // no failover can succeed
      wanted_groups_ |= groups;
      if (full) next_scrub_ = now;
      wanted_.reset();  // the failure itself may have asked for another pass
    }
    if (!finishing_ && pause > Duration::zero()) co_await wanted_.wait_for(pause);
    if (last && !done && is_repairing() && last_passes < last_passes_max)
      co_await sleep_for(parts_.executor, last_passes * last_pass_delay);
  }
  finished_.set();
}

// No checkpoint or slot need be lost together with an epoch. The newest one was written last.
Task<> Scrubber::check_newest_epoch() {
  const protocol::Epoch newest = parts_.network.newest().epoch;
  if (newest == protocol::first_epoch) co_return;
  const auto got = co_await ledger::get_object(parts_.store, ledger::epoch_key(newest));
  if (!got || *got) co_return;
  log::warning("worker", "{} was lost, and is being written again", ledger::epoch_key(newest));
  repair_soon();
}

// The tables and books of this worker's shards that it could not repair.
DamagedObjects Scrubber::damaged_objects() const {
  DamagedObjects found = book_findings_;
  for (const auto& [table, why] : suspect_tables_)
    if (!why.empty()) found.emplace(table.shard, table.name.nonce);
  std::erase_if(found, [this](const auto& one) { return parts_.shards.find(one.first) == nullptr; });
  return found;
}

// The next full scrub repeats a read or a write of the note that fails.
Task<> Scrubber::read_note() {
  note_wanted_ = false;
  auto noted = co_await read_damage_note(parts_.store);
  if (!noted) co_return;
  noted_ = std::move(*noted);
  std::erase_if(noted_, [this](const auto& one) { return parts_.shards.find(one.first) == nullptr; });
  if (!std::ranges::includes(damaged_objects(), noted_)) next_scrub_ = parts_.executor.now();
}

// `rechecked`: a full scrub has read those of the noted objects that the shards still list.
Task<> Scrubber::write_note(bool rechecked) {
  const DamagedObjects found = damaged_objects();
  DamagedObjects cleared;
  for (const auto& one : noted_)
    if (rechecked && !found.contains(one) && parts_.shards.find(one.first) != nullptr) cleared.insert(one);
  if (cleared.empty() && std::ranges::includes(noted_, found)) co_return;
  if (const auto updated = co_await update_damage_note(parts_.store, cleared, found); !updated) co_return;
  for (const auto& one : cleared) noted_.erase(one);
  noted_.insert(found.begin(), found.end());
}

Task<Result<void>> Scrubber::pass(Groups groups, bool full) {
  if (full) {
    auto active = co_await ledger::check_active(parts_.store, parts_.self, &parts_.executor);
    if (!active && !ledger::is_damage(active.error())) co_return active;
    if (!unrepaired_.empty()) unrepaired_before_ = unrepaired_;
    unrepaired_ = active ? "" : active.error().message;
    // First, as a platform may end the process. A failure must not hold up the rest, and repair_missing() tries again.
    if (repairing_) (void)co_await repair_missing_tables();
  }
  std::vector<ledger::OwnedShard> own;
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    for (bool current = !groups.test(group); !current;) ZEF_CO_TRY_SET(current, co_await repair_group(group, own));
  }
  // This rebuilds a lost internal anchor.
  ZEF_CO_TRY_ASSIGN(const auto& refused, co_await parts_.claim(own));
  for (const ledger::OwnedShard& one : own)
    if (still_serves(one) && !refused.contains(one.shard)) parts_.shards.find(one.shard)->adopted = one.entry;
  if (!full) co_return Result<void>{};
  ZEF_CO_TRY(co_await ledger::repair_format(parts_.store));
  ZEF_CO_TRY_ASSIGN(const auto& ballots, co_await ledger::allowing_damage(repair_ballot(parts_.store)));
  if (!ballots) unrepaired_ = ballots.error().message;
  ZEF_CO_TRY(co_await ledger::allowing_damage(repair_newcomer(parts_.store)));
  if (!mutant("lost_epoch_stays")) ZEF_CO_TRY(co_await ledger::write_epochs(parts_.store, parts_.network));
  co_return co_await repair_objects(std::move(own));
}

bool Scrubber::still_serves(const ledger::OwnedShard& one) const {
  return parts_.shards.find(one.shard, one.entry.epoch) != nullptr;
}

// The copy may be stale, which the anchor detects. A group that was never read has no owners.
std::optional<ledger::ShardGroup> Scrubber::last_good_copy(std::size_t group) const {
  if (!parts_.directory.known() || mutant("damaged_group_stays")) return std::nullopt;
  ledger::ShardGroup copy{.group = static_cast<std::uint32_t>(group)};
  for (std::size_t i = 0; i < ledger::group_size; ++i)
    copy.entries.push_back(*parts_.directory.entry_of(ledger::shard_in(group, i)));
  const auto has_owner = [](const ledger::ShardEntry& entry) { return entry.range_id() != 0; };
  return std::ranges::any_of(copy.entries, has_owner) ? std::optional(std::move(copy)) : std::nullopt;
}

// Returns true, and adds this worker's entries to `own`, if there was nothing to repair or no way to do it. Otherwise
// the group has been written or has changed, and must be read again.
Task<Result<bool>> Scrubber::repair_group(std::size_t group, std::vector<ledger::OwnedShard>& own) {
  std::vector<ledger::OwnedShard> served;  // before the read, so that the map cannot lag behind them
  parts_.shards.for_each([&](ShardId id, const ServedShard& owned) {
    if (ledger::group_of(id) == group) served.push_back({id, owned.adopted});
  });
  const std::string key = ledger::group_key(group);
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(parts_.store, key));
  auto stored = got ? ledger::decode_group(group, got->bytes) : ledger::corrupt_object(key, "missing");
  std::optional<ledger::ShardGroup> next = stored ? std::move(*stored) : last_good_copy(group);
  if (!next) {
    unrepaired_ = stored.error().message;
    co_return true;
  }
  const auto entry_of = [&](ShardId id) -> ledger::ShardEntry& {
    return next->entries[id.value() % ledger::group_size];
  };
  const auto is_stale = [&](const ledger::OwnedShard& one) {
    return still_serves(one) && (!stored || !is_same_ownership(one.entry, entry_of(one.shard))) &&
           !mutant("stale_entry_stays");
  };
  if (stored && std::ranges::none_of(served, is_stale)) {
    for (const ledger::OwnedShard& one : served)
      if (is_same_ownership(one.entry, entry_of(one.shard))) own.push_back({one.shard, entry_of(one.shard)});
    co_return true;
  }
  // No other worker can have taken a shard that an Active worker still serves.
  if (!mutant("zombie_repairs")) ZEF_CO_TRY(co_await ledger::check_active(parts_.store, parts_.self, &parts_.executor));
  std::vector<ShardId> rewritten;
  for (const ledger::OwnedShard& one : served) {
    if (!is_stale(one)) continue;
    ZEF_CHECK(one.entry.owner == parts_.self);  // a repair restores only this worker's own entries
    entry_of(one.shard) = one.entry;
    for (ledger::LineageEntry& range : entry_of(one.shard).lineage) range.revision = 0;
    rewritten.push_back(one.shard);
  }
  // The clock exceeds the revisions of all lost versions, should one of them come back.
  const auto clock =
      static_cast<std::uint64_t>(parts_.executor.wall_now().time_since_epoch() / std::chrono::microseconds(1));
  next->revision = std::max(next->revision, clock);
  for (const ShardId shard : rewritten)
    parts_.checkpoints.save_whole(shard);  // even if the write's outcome stays unknown
  ZEF_CO_TRY_ASSIGN(const bool written, co_await ledger::replace_group(parts_.store, parts_.rng, *next,
                                                                       got ? std::optional(got->tag) : std::nullopt));
  if (!written) co_return false;
  log::warning("worker", "{} was {}, and has been repaired from memory", key, stored ? "stale" : "damaged or missing");
  parts_.directory.refresh_soon();
  repair_soon();
  ZEF_CO_TRY(co_await save_in_full(std::move(rewritten)));
  co_return false;
}

// A full checkpoint needs none of the earlier checkpoints and slots.
Task<Result<void>> Scrubber::save_in_full(std::vector<ShardId> shards) {
  std::map<std::size_t, std::vector<ShardId>> groups;
  for (const ShardId shard : shards) groups[ledger::group_of(shard)].push_back(shard);
  for (const auto& [group, its] : groups) {
    {
      ZEF_CO_TRY_ASSIGN([[maybe_unused]] const auto& held, co_await parts_.checkpoints.hold_saves(group));
      for (const ShardId shard : its) parts_.checkpoints.save_whole(shard);
    }
    ZEF_CO_TRY(co_await parts_.checkpoints.save(group));
  }
  co_return Result<void>{};
}

Task<Result<void>> Scrubber::repair_objects(std::vector<ledger::OwnedShard> own) {
  const auto scrub = [this](std::vector<ledger::OwnedShard> entries) {
    std::erase_if(entries, [this](const ledger::OwnedShard& one) { return !still_serves(one); });
    return scrub_shards(parts_.executor, parts_.store, std::move(entries),
                        {{parts_.self, parts_.log.slots_confirmed()}});
  };
  ZEF_CO_TRY_ASSIGN(auto& report, co_await scrub(std::move(own)));
  if (!report.blocked.empty()) {
    std::vector<ShardId> shards;
    for (const auto& [shard, why] : report.blocked) shards.push_back(shard);
    const std::string& why = report.blocked.begin()->second.message;
    log::warning("worker", "{}. Saving {} shards from memory to repair that", why.substr(0, why.find(". ")),
                 shards.size());
    repairing_ = true;
    ZEF_CO_TRY(co_await save_in_full(shards));
    ZEF_CO_TRY_ASSIGN(auto& entries, co_await ledger::read_entries(parts_.executor, parts_.store, shards));
    ZEF_CO_TRY_ASSIGN(const auto& again, co_await scrub(std::move(entries)));
    if (!again.blocked.empty()) unrepaired_ = again.blocked.begin()->second.message;
  }
  if (repairing_) ZEF_CO_TRY(co_await repair_missing(report));
  repairing_ = false;
  const bool all = std::exchange(everything_, false);
  ZEF_CO_TRY(co_await scrub_tables(true, all));
  ZEF_CO_TRY(co_await scrub_books(report, all));
  if (repair_wanted_) {  // it has cut this scrub short
    everything_ |= all;
    co_return Result<void>{};
  }
  unrepaired_before_.clear();
  if (const std::string left = damage(); !left.empty()) log::error("worker", "cannot repair {}", left);
  co_return Result<void>{};
}

// Finds the missing tables and books by listing them, because reading all can take hours, which a stop does not have.
Task<Result<void>> Scrubber::repair_missing(ScrubReport& report) {
  ZEF_CO_TRY(co_await repair_missing_tables());
  parts_.shards.for_each([&](ShardId id, const ServedShard& owned) {
    if (!owned.listed_in) report.add_books(id, owned.books);  // the map may have lost them
  });
  ZEF_CO_TRY_ASSIGN(const auto& keys, co_await ledger::list_objects(parts_.store, "books/", "", objects_listed_max));
  for (const auto& [key, book] : report.books)
    if (!std::ranges::binary_search(keys, key)) parts_.books.suspects().insert(book.hash);
  for (std::size_t group = 0; group < ledger::group_count; ++group)  // unless a save has done that
    ZEF_CO_TRY(co_await parts_.books.write_again(group, keys));
  co_return co_await scrub_books(report, false);
}

Task<Result<void>> Scrubber::repair_missing_tables() {
  has_repaired_ = true;
  const std::string prefix(tables::object_prefix);
  ZEF_CO_TRY_ASSIGN(const auto& table_keys,
                    co_await ledger::list_objects(parts_.store, prefix, "", objects_listed_max));
  parts_.shards.for_each([&](ShardId id, const ServedShard& owned) {
    for (const shard::Table& table : tables::all_of(owned.shard.tables()))
      for (const shard::Table::Block& block : table.blocks())
        for (unsigned copy = 0; block.offset == 0 && copy < table.copies(); ++copy)
          if (!std::ranges::binary_search(table_keys, tables::object_key({id, table.name()}, block.part, copy)))
            suspect_tables_.try_emplace({id, table.name()});
  });
  co_return co_await scrub_tables(false);
}

// A stop and a repair do not wait for the objects whose turn it is.
bool Scrubber::is_due(std::uint64_t random, std::uint64_t cycle, bool all) const {
  return !finishing_ && !is_repairing() && (all || schedule_.is_due(random, cycle));
}

shard::Tables Scrubber::tables_of(ShardId shard) const {
  const ServedShard* owned = parts_.shards.find(shard);
  return owned != nullptr ? owned->shard.tables() : nullptr;
}

// A new suspect is read at once, and a damaged one in every full scrub.
Task<Result<void>> Scrubber::scrub_tables(bool full, bool all) {
  if (!full)  // what a successor has deleted is no damage
    ZEF_CO_TRY(co_await ledger::allowing_damage(ledger::check_active(parts_.store, parts_.self, &parts_.executor)));
  const auto scrub = [&](std::size_t i) { return scrub_tables_of(ShardId(static_cast<std::uint16_t>(i)), full, all); };
  ZEF_CO_TRY(co_await ledger::run_until_error(parts_.executor, protocol::shard_count,
                                              repairing_ ? tables_repaired_max : 1, scrub));
  std::erase_if(suspect_tables_, [this](const auto& it) {
    return std::ranges::count(shard::names_of(tables_of(it.first.shard)), it.first.name) == 0;
  });
  co_return Result<void>{};
}

Task<Result<void>> Scrubber::scrub_tables_of(ShardId shard, bool full, bool all) {
  const shard::Tables list = tables_of(shard);
  for (const shard::Table& table : tables::all_of(list)) {
    const tables::TableId id{shard, table.name()};
    const bool due = full && is_due(id.name.nonce, ScrubSchedule::table_cycle, all);
    const bool noted = full && noted_.contains({id.shard, id.name.nonce});
    if (!due && !noted && !(suspect_tables_.contains(id) && (full || suspect_tables_.at(id).empty()))) continue;
    suspect_tables_.try_emplace(id);  // what this scrub finds must not ask for another
    auto read = co_await tables::scrub(parts_.tables, id.shard, table, tables::OnDamage::repair);
    if (read)
      suspect_tables_.erase(id);
    else if (ledger::is_damage(read.error()))
      suspect_tables_[id] = read.error().message;
    else
      co_return read;
    if (!read && !full) log::error("worker", "cannot repair {}", read.error().message);
  }
  co_return Result<void>{};
}

// A damaged book is read every time.
Task<Result<void>> Scrubber::scrub_books(const ScrubReport& report, bool all) {
  std::set<protocol::Hash> cleared = parts_.books.suspects();
  std::map<std::string, std::string> damaged;
  DamagedObjects findings;
  for (const auto& [key, book] : report.books) {
    const auto random = codec::Reader(book.hash.view()).fixed<std::uint64_t>();
    const bool due = is_due(random, ScrubSchedule::book_cycle, all);
    const std::vector<ShardId>& shards = report.book_shards.at(key);
    const bool noted = std::ranges::any_of(shards, [&](ShardId id) { return noted_.contains({id, random}); });
    if (!due && !noted && !cleared.contains(book.hash)) continue;
    if (wanted_groups_.any())  // all books can take hours
      ZEF_CO_TRY(co_await pass(std::exchange(wanted_groups_, {}), false));
    auto read = co_await scrub_book(parts_.executor, parts_.store, key, book);
    if (!read && !ledger::is_damage(read.error())) co_return read;
    if (read || co_await repair_book(key, book)) continue;
    damaged.emplace(key, read.error().message);
    for (const ShardId id : shards) findings.emplace(id, random);
    cleared.erase(book.hash);
    parts_.books.suspects().insert(book.hash);
  }
  for (const protocol::Hash& hash : cleared) parts_.books.suspects().erase(hash);
  damaged_books_ = std::move(damaged);
  book_findings_ = std::move(findings);
  co_return Result<void>{};
}

// A failing public bucket must not stop the scrub.
Task<bool> Scrubber::repair_book(std::string key, ledger::BookName book) {
  const auto copy = (co_await parts_.public_copy(book.hash)).value_or(std::nullopt);
  if (!copy || mutant("book_stays_damaged") || !co_await verify_book(parts_.executor, key, *copy, book.hash))
    co_return false;
  co_return (co_await ledger::repair_object(parts_.store, std::move(key), store::content(Bytes(*copy)))).has_value();
}

}  // namespace zef::worker
