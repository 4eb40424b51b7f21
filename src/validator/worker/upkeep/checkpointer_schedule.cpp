// Decides when each shard group is saved.
#include <algorithm>
#include <numeric>

#include "base/log.h"
#include "base/mutant.h"
#include "base/parallel.h"
#include "store/errors.h"
#include "worker/state/slices.h"
#include "worker/upkeep/checkpointer.h"

namespace zef::worker {
namespace {

constexpr Duration poll_period_max = std::chrono::milliseconds(100);
constexpr Duration early_retry_delay = std::chrono::seconds(1);

}  // namespace

void Checkpointer::start() {
  saved_at_.fill(parts_.executor.now());
  if (options_.every > Duration::zero()) scope_.spawn(run());
}

// Groups are saved in rotation, so each limit is divided by the number of groups in which this worker owns shards.
bool Checkpointer::due() const {
  std::size_t groups = 0;
  for (std::size_t group = 0; group < ledger::group_count; ++group) groups += owns_any_of(group) ? 1 : 0;
  if (groups == 0) return false;
  const auto reaches = [groups](std::uint64_t since, std::uint64_t limit) { return since * groups >= limit; };
  return (parts_.executor.now() - last_) * groups >= options_.every ||
         reaches(parts_.log.metrics().bytes - last_bytes_, options_.log_bytes) ||
         (options_.log_slots > 0 && reaches(parts_.log.slots_confirmed() - last_slots_, options_.log_slots));
}

// Whether a save of the group would free an earlier owner's log, or save more than fee totals and acknowledgements.
bool Checkpointer::is_changed(std::size_t group) const {
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const protocol::ShardId id = ledger::shard_in(group, i);
    const ServedShard* owned = parts_.shards.find(id);
    if (owned == nullptr) continue;
    const auto chain = chains_.find(id);
    if (chain == chains_.end() || chain->second.epoch != owned->epoch || chain->second.broken) return true;
    if (chain->second.closed_lineage || owned->worth_saving) return true;
  }
  return false;
}

bool Checkpointer::may_skip(std::size_t group) const {
  const ledger::Slot slots_max =
      options_.log_slots > 0 ? std::min(options_.log_slots, options_.skipped_slots_max) : options_.skipped_slots_max;
  return parts_.log.slots_confirmed() - saved_slots_[group] < slots_max &&
         parts_.log.metrics().bytes - saved_bytes_[group] < options_.log_bytes && !saving_.test(group) &&
         !in_doubt_[group] && is_verified(group) && !is_changed(group);
}

// The next group in the rotation in which this worker owns a shard.
std::size_t Checkpointer::next_group() {
  for (std::size_t i = 0; i < ledger::group_count && !owns_any_of(next_group_); ++i)
    next_group_ = (next_group_ + 1) % ledger::group_count;
  return std::exchange(next_group_, (next_group_ + 1) % ledger::group_count);
}

Task<> Checkpointer::run() {
  for (;;) {
    const Duration step = options_.every / ledger::group_count;
    co_await sleep_for(parts_.executor, std::min(step, poll_period_max));
    // The age of a group that arrives later counts from its arrival.
    for (std::size_t group = 0; group < ledger::group_count; ++group)
      if (!owns_any_of(group)) saved_at_[group] = parts_.executor.now();
    if (!due()) continue;
    last_ = parts_.executor.now();
    last_bytes_ = parts_.log.metrics().bytes;
    last_slots_ = parts_.log.slots_confirmed();
    const std::size_t group = next_group();
    if (mutant("skipped_save_forgets_changes"))
      for (std::size_t i = 0; i < ledger::group_size && group % 2 == 0; ++i)
        if (ServedShard* owned = parts_.shards.find(ledger::shard_in(group, i))) (void)owned->shard.take_changes();
    if (may_skip(group))
      saved_at_[group] = last_;
    else
      co_await save_and_count(group);
  }
}

// A save mostly waits for the store, so a catch-up is only as fast as the number of saves that overlap.
bool Checkpointer::admits_batch() {
  if (scope_.running() == 0) return true;  // no save would free memory
  std::array<std::size_t, ledger::group_count> unsaved{};
  std::size_t bytes = 0;
  parts_.shards.for_each([&](protocol::ShardId id, const ServedShard& owned) {
    const std::size_t group = ledger::group_of(id);
    bytes += owned.journal.bytes();
    if (!saving_.test(group) && !hurried_.test(group)) unsaved[group] += owned.journal.bytes();
  });
  if (std::reduce(unsaved.begin(), unsaved.end()) > options_.journal_bytes_max / 2 &&
      hurried_.count() < saves_at_a_time)
    scope_.spawn(save_early(static_cast<std::size_t>(std::ranges::max_element(unsaved) - unsaved.begin())));
  return bytes <= options_.journal_bytes_max;
}

Task<> Checkpointer::save_early(std::size_t group) {
  hurried_.set(group);
  co_await next_iteration(parts_.executor);
  const std::uint64_t failures = metrics_.failures;
  co_await save_and_count(group);
  if (metrics_.failures > failures) co_await sleep_for(parts_.executor, early_retry_delay);
  hurried_.reset(group);
}

Task<> Checkpointer::save_and_count(std::size_t group) {
  const auto saved = co_await save(group);
  if (saved) saved_at_[group] = parts_.executor.now();
  if (saved) co_return;
  ++metrics_.failures;
  if (store::is_store_outage(saved.error())) co_return;
  log::warning("worker", "the checkpoint of group {} failed and will be retried: {}", group, saved.error().message);
}

Duration Checkpointer::oldest_save() const {
  Duration oldest{};
  for (std::size_t group = 0; group < ledger::group_count; ++group)
    if (saved_at_[group] != MonotonicTime{} && owns_any_of(group))
      oldest = std::max(oldest, parts_.executor.now() - saved_at_[group]);
  return oldest;
}

Task<> Checkpointer::save_some(std::vector<std::size_t> groups) {
  if (options_.every == Duration::zero()) co_return;
  co_await in_parallel(parts_.executor, groups.size(), saves_at_a_time,
                       [this, &groups](std::size_t i) { return save_and_count(groups[i]); });
}

}  // namespace zef::worker
