#include "worker/upkeep/cooler.h"

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/objects/objects.h"
#include "tables/scan.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

using protocol::ShardId;

constexpr std::size_t compactions_at_a_time = 8;
constexpr Duration memory_check_period = std::chrono::seconds(1);
constexpr std::uint64_t listings_waiting_max = 1U << 16;
constexpr Duration catch_up_pause_max = std::chrono::seconds(30);  // as between two laps of a pass
constexpr Duration listings_wait_max = std::chrono::seconds(1);

}  // namespace

// The rows that are too few to cool must fit into half of the memory.
Cooler::Cooler(Parts parts, TableOptions options) : parts_(std::move(parts)), options_(options) {
  options_.rows_min =
      std::clamp<std::size_t>(options.memory_bytes / 2 / bytes_per_row / protocol::shard_count, 1, options.rows_min);
}

void Cooler::start() {
  if (options_.cool_after == Duration::zero()) return;
  scope_.spawn(run());
  scope_.spawn(watch_memory());
}

std::vector<ShardId> Cooler::candidates() const {
  std::vector<ShardId> found;
  parts_.shards.for_each([&](ShardId id, const ServedShard& owned) {
    if (owned.shard.working_weight() >= options_.rows_min && retry_at_[id.value()] <= parts_.executor.now())
      found.push_back(id);
  });
  return found;
}

// Rows count only if they can cool, and shards that have yet to cool after an upgrade do not cause refusals.
Task<> Cooler::watch_memory() {
  for (;;) {
    co_await sleep_for(parts_.executor, memory_check_period);
    std::size_t bytes = 0, beside_tables = 0;
    parts_.shards.for_each([&](ShardId id, const ServedShard& owned) {
      if (owned.shard.working_weight() < options_.rows_min) return;
      if (retry_at_[id.value()] <= parts_.executor.now()) bytes += owned.shard.working_weight() * bytes_per_row;
      if (owned.shard.tables()) beside_tables += owned.shard.working_weight() * bytes_per_row;
    });
    const bool full = beside_tables >= options_.memory_bytes;
    if (full && shard_rows_max_ == SIZE_MAX)
      log::warning("worker",
                   "active accounts have reached --account-memory-mib, so some orders of cold accounts must retry");
    shard_rows_max_ = full ? options_.memory_bytes / bytes_per_row / parts_.shards.size() : SIZE_MAX;
    if (bytes >= options_.memory_bytes / 4 * (is_catching_up() ? 3 : 2)) wanted_.set();
  }
}

void Cooler::note_catch_up() { catch_up_ends_ = parts_.executor.now() + catch_up_pause_max; }

bool Cooler::delays_rest(std::uint64_t activity) {
  if (resting_ || scope_.running() == 0 || std::exchange(rested_at_, activity) == activity) return resting_;
  resting_ = !candidates().empty();
  if (resting_) wanted_.set();
  return resting_;
}

Task<> Cooler::run() {
  for (Duration pause = options_.cool_after / 2;; pause = options_.cool_after) {
    wanted_.set();  // drops the waiter of a wait that timed out
    wanted_.reset();
    if (!resting_) co_await wanted_.wait_for(pause);
    if (resting_) {
      co_await cool_active_rows_too();
      resting_ = false;
    } else if (!is_catching_up()) {
      co_await cool_all();
      co_await begin_period();
    } else if (wanted_.is_set()) {
      co_await cool_active_rows_too();  // nearly all are active, and every round rewrites the tables
    }
  }
}

Task<> Cooler::cool_active_rows_too() {
  co_await begin_period();
  co_await wait_for_effects(0);
  co_await cool_all();
}

Task<> Cooler::wait_for_effects(std::uint64_t waiting_max) {
  const MonotonicTime deadline = parts_.executor.now() + listings_wait_max;
  while (parts_.shards.totals().effects_waiting > waiting_max && parts_.executor.now() < deadline)
    co_await sleep_for(parts_.executor, std::chrono::milliseconds(10));
}

Task<> Cooler::begin_period() {
  std::size_t rows = 0;
  for (std::uint16_t i = 0; i < protocol::shard_count; ++i) {
    ServedShard* owned = parts_.shards.find(ShardId(i));
    if (owned == nullptr) continue;
    if (!owned->shard.tables() && owned->shard.working_weight() < options_.rows_min) continue;
    rows += owned->shard.working_count();
    auto records = owned->shard.begin_cooling_period(parts_.executor.now()).records;
    if (records.empty()) continue;
    parts_.log(*owned, std::move(records));
    co_await next_iteration(parts_.executor);
    if (rows < listings_waiting_max) continue;
    rows = 0;
    co_await wait_for_effects(listings_waiting_max);
  }
}

Task<> Cooler::cool_all() {
  failure_.reset();
  const std::vector<ShardId> shards = candidates();
  co_await in_parallel(parts_.executor, shards.size(), compactions_at_a_time,
                       [&](std::size_t i) { return cool(shards[i]); });
  if (failure_ && !store::is_store_outage(*failure_))
    log::warning("worker", "some idle accounts stay in memory until the next pass: {}", failure_->message);
}

Task<> Cooler::cool(ShardId id) {
  co_await next_iteration(parts_.executor);
  ServedShard* owned = parts_.shards.find(id);
  if (owned == nullptr) co_return;
  const std::vector<shard::Row> rows = owned->shard.idle_rows();
  // A few large rows are worth a PUT too, or watch_memory() would count memory that never cools.
  const std::size_t extra_weight = owned->shard.working_weight() - owned->shard.working_count();
  if (rows.empty() || rows.size() + extra_weight < options_.rows_min) co_return;
  ZEF_COSTLY_CHECK(std::ranges::is_sorted(rows, {}, &shard::Row::key));  // T4: the merge compares keys in order
  const shard::Tables before = owned->shard.tables();
  const tables::TableId output{id, {owned->epoch, next_number_++, parts_.rng.next_u64()}};
  const auto after = co_await tables::compact(parts_.reader, output, before, rows, options_.compaction);
  owned = parts_.shards.find(id, output.name.shard_epoch);
  if (owned == nullptr) co_return;             // T2: another owner may have changed the tables meanwhile
  ZEF_CHECK(owned->shard.tables() == before);  // T4: tables added during the merge would be lost
  // T5 orders tables by the epoch in their names.
  ZEF_CHECK(!after || after->front().name().shard_epoch == owned->epoch);
  shard::ShardOutput cooled;
  if (after) cooled = owned->shard.cool(*after, rows);
  if (cooled.records.empty()) {
    ++metrics_.failures;
    failure_ =
        after ? Error{ErrorKind::corrupt, "a checkpoint lists a table that is newer than its shard"} : after.error();
    retry_at_[id.value()] = parts_.executor.now() + options_.cool_after;
    co_return;
  }
  parts_.log(*owned, std::move(cooled.records));
  ++metrics_.compactions;
  metrics_.bytes += after->front().bytes() * options_.compaction.copies;
  for (const shard::Table& table : tables::all_of(before))
    if (table.name() != after->back().name()) parts_.reader.forget(id, table);
  if (before) replaced_.emplace(id, before);
}

// T5: the checkpoint omits the table and lists a newer one. This stays true permanently, so a worker that was replaced may act on it too.
bool Cooler::is_garbage(const tables::TableId& table) const {
  const ServedShard* owned = parts_.shards.find(table.shard);
  if (owned == nullptr || owned->saved_tables.empty()) return false;
  const bool garbage = std::ranges::count(owned->saved_tables, table.name) == 0 &&
                       (table.name < owned->saved_tables.front() || mutant("delete_logged_tables"));
  // T5: the shard no longer reads a table that is deleted.
  ZEF_COSTLY_CHECK(!garbage ||
                   std::ranges::count(tables::all_of(owned->shard.tables()), table.name, &shard::Table::name) == 0);
  return garbage;
}

Task<Result<std::vector<std::string>>> Cooler::find_garbage() {
  constexpr std::size_t keys_per_list = 1000;
  std::erase_if(replaced_, [](const auto& it) { return it.second.expired(); });
  std::map<ShardId, shard::TableName> saved;
  parts_.shards.for_each([&](ShardId id, const ServedShard& owned) {
    if (!owned.saved_tables.empty() && !replaced_.contains(id)) saved.emplace(id, owned.saved_tables.front());
  });
  std::vector<std::string> garbage;
  if (saved == collected_) co_return garbage;  // lists are billed
  store::ObjectStore& store = parts_.reader.store();
  std::string after;
  for (bool more = true; more;) {
    ZEF_CO_TRY_ASSIGN(auto& keys,
                      co_await ledger::list_objects(store, std::string(tables::object_prefix), after, keys_per_list));
    more = keys.size() == keys_per_list;
    if (more) after = keys.back();
    std::erase_if(keys, [&](const std::string& key) {
      const auto table = tables::table_of_object(key);
      return !table || !saved.contains(table->shard) || !is_garbage(*table);
    });
    garbage.insert(garbage.end(), keys.begin(), keys.end());
  }
  collected_ = std::move(saved);
  co_return garbage;
}

}  // namespace zef::worker
