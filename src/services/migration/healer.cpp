#include "migration/healer.h"

#include "base/log.h"
#include "base/unix_time.h"

namespace zef::migration {
namespace {

constexpr Duration cursor_save_period = std::chrono::minutes(1);
constexpr Duration status_save_period = std::chrono::seconds(5);
constexpr Duration progress_period = std::chrono::seconds(10);
// Each pass under load leaves the validator behind for a moment, which is not worth a write.
constexpr Duration behind_reported_after = std::chrono::seconds(20);

// Whether two records differ in more than the time of being level. Becoming level for the first time counts.
bool has_other_status(const HealingRecord& record, const HealingRecord& saved) {
  HealerStatus status = record.status;
  if (saved.status.lag.level_ms != 0) status.lag.level_ms = saved.status.lag.level_ms;
  status.lag.is_member = saved.status.lag.is_member;  // it matters only while the validator is behind
  return status != saved.status || record.taught != saved.taught;
}

}  // namespace

Healer::Healer(Parts parts)
    : parts_(std::move(parts)),
      lag_(links_, parts_.own, {.published = parts_.published, .on_pass_end = [this] { on_pass_end(); }}) {
  scope_.spawn(run());
  scope_.spawn(keep_saved());
}

void Healer::probe_soon(Reach reach) {
  ZEF_CHECK(saved_.has_value());  // load() has succeeded
  wanted_ = std::max(wanted_, std::optional(reach));
  if (reach == Reach::all) wanted_level_ = lag_.now();
  changed_.set();
}

// ---- the schedule

Task<> Healer::run() {
  constexpr MonotonicTime never = MonotonicTime::max();
  for (MonotonicTime repeat_at = never;;) {
    changed_.reset();
    if (!is_unfinished()) {
      repeat_at = never;
      pauses_.reset();
    } else {
      const std::uint64_t requests = lag_.metrics().uploads.requests;
      if (std::exchange(requests_at_pause_, requests) != requests) pauses_.reset();
      repeat_at = std::min(repeat_at, executor_.now() + pauses_.next());
    }
    if (!wanted_ && executor_.now() < repeat_at) {
      if (repeat_at == never)
        co_await changed_.wait();
      else
        co_await changed_.wait_for(repeat_at - executor_.now());
      continue;
    }
    const bool repeats = executor_.now() >= repeat_at;
    if (repeats) {
      repeat_at = never;
      (void)pauses_.take();
    }
    const std::optional<Reach> wanted = std::exchange(wanted_, std::nullopt);
    if (wanted) co_await lag_.probe(*wanted);
    if (repeats && wanted != Reach::all) co_await lag_.probe(Reach::all, wanted_level_);
    update_status();
    start_duties(repeats ? Reach::all : wanted.value_or(Reach::all));
    if (lag_.is_passing() && !std::exchange(is_watching_, true)) scope_.spawn(watch_progress());
  }
}

bool Healer::is_unfinished() {
  if (wanted_level_ != MonotonicTime::min() && lag_.state().level_as_of(lag_.now()) < wanted_level_) return true;
  return std::ranges::any_of(duties_, [](const DutyState& it) { return !it.is_running && it.last != Step::done; });
}

void Healer::start_duties(Reach reach) {
  for (DutyState& duty : duties_) {
    duty.wanted_again = std::max(duty.wanted_again, std::optional(reach));
    if (!std::exchange(duty.is_running, true)) scope_.spawn(run_duty(duty));
  }
}

// A probe during a run may have brought news, so a duty that has seen nothing to do runs once more.
Task<> Healer::run_duty(DutyState& duty) {
  do {
    duty.last = co_await duty.run(*std::exchange(duty.wanted_again, std::nullopt));
  } while (duty.wanted_again && duty.last == Step::done);
  duty.is_running = false;
  if (duty.last == Step::advanced) pauses_.reset();
  changed_.set();
}

// Duties learn at once that the validator has become level for the first time.
void Healer::on_pass_end() {
  const bool was_level = was_level_;
  update_status();
  if (was_level_ && !was_level) start_duties(Reach::all);
  changed_.set();
}

// ---- the status

void Healer::status_changed() { unsaved_.set(); }

void Healer::update_status() {
  const MonotonicTime now = lag_.now();
  const auto unix_ms_of = [&](MonotonicTime time) { return to_unix_ms(executor_.wall_now() - (now - time)); };
  LagStatus& status = status_.lag;
  const auto level = lag_.state().level_as_of(now);
  const auto behind = lag_.behind_since();
  was_level_ = level.has_value();
  status.is_member = lag_.state().is_member();
  status.skipped = std::max(status.skipped, lag_.metrics().skipped);
  if (level) status.level_ms = unix_ms_of(*level);
  if (behind && now - *behind >= behind_reported_after) {
    if (status.behind_ms == 0) log::warning("healer", "this validator lags behind the committee, and is catching up");
    if (status.behind_ms <= status.level_ms) status.behind_ms = unix_ms_of(*behind);
    status.obstacle = lag_.is_passing() ? "" : lag_.obstacle();
  } else if (level) {
    if (status.behind_ms != 0) log::info("healer", "this validator is level with the committee");
    status = {.is_member = status.is_member, .level_ms = status.level_ms, .skipped = status.skipped};
  }
  status_changed();
}

Task<> Healer::watch_progress() {
  const auto progress = [this] { return lag_.metrics().uploads.requests + lag_.metrics().shards; };
  std::optional<std::pair<MonotonicTime, std::uint64_t>> first;  // the time, and the requests that were missing
  for (std::uint64_t before = progress();;) {
    co_await lag_.finish_passes(progress_period);
    if (!lag_.is_passing()) break;
    update_status();
    const bool has_advanced = std::exchange(before, progress()) != progress();
    if (status_.lag.behind_ms == 0 || !has_advanced) continue;
    const auto totals = co_await parts_.own.totals(parts_.quorum.options().query_time_max);
    LagStatus& status = status_.lag;
    if (status.behind_ms == 0) continue;
    if (lag_.is_passing_from_zero()) status.advanced_ms = to_unix_ms(executor_.wall_now());
    if (totals) {
      status.executed = totals->executed;
      status.goal = std::max(lag_.state().goal(), status.executed);
      const std::uint64_t missing = status.goal - status.executed;
      if (!first) first.emplace(executor_.now(), missing);
      const std::chrono::duration<double> elapsed = executor_.now() - first->first;
      if (missing < first->second)
        status.seconds_left = static_cast<std::uint64_t>(elapsed.count() * static_cast<double>(missing) /
                                                         static_cast<double>(first->second - missing));
    }
    status_changed();
  }
  is_watching_ = false;
}

// ---- the object

Task<Result<void>> Healer::load() {
  ZEF_CO_TRY_ASSIGN(auto& stored, co_await read_healing_record(parts_.store));
  const PublicKey& own = parts_.own.info().public_key;
  saved_ = stored && stored->own == own ? std::move(*stored) : HealingRecord{.own = own};
  status_ = saved_->status;
  lag_.state().set_swept(status_.sweep.swept);
  lag_.set_taught(saved_->taught);
  for (const SavedCursors& it : saved_->cursors) {
    PeerState& peer = lag_.state().peer(it.peer);
    peer.cursors.assign(it.counts.begin(), it.counts.end());
    peer.has_passed = it.has_passed;
  }
  co_return Result<void>{};
}

HealingRecord Healer::record() {
  HealingRecord now{parts_.own.info().public_key, lag_.taught(), status_, {}};
  for (const auto& [key, peer] : lag_.state().peers()) {
    if (!lag_.state().is_peer(key) || peer.cursor_sum() == 0) continue;
    now.cursors.push_back({key, peer.has_passed, {}});
    now.cursors.back().counts.assign(peer.cursors.begin(), peer.cursors.end());
  }
  return now;
}

Task<> Healer::save() {
  const auto turn = co_await writing_.enter(false);
  if (!saved_) co_return;
  HealingRecord now = record();
  if (!has_other_status(now, *saved_) && now.cursors == saved_->cursors) co_return;
  const auto written = co_await write_healing_record(parts_.store, now);
  if (parts_.on_saved) parts_.on_saved();
  if (!written) co_return log::debug("healer", "cannot save the cursors: {}", written.error().message);
  saved_ = std::move(now);
}

Task<> Healer::keep_saved() {
  for (MonotonicTime cursors_due = executor_.now();;) {
    co_await unsaved_.wait();
    unsaved_.reset();
    if (!saved_) continue;
    const HealingRecord now = record();
    const bool is_urgent = has_other_status(now, *saved_);
    if (!is_urgent && now.cursors == saved_->cursors) continue;
    if (is_urgent || executor_.now() >= cursors_due) {
      co_await save();
      cursors_due = executor_.now() + cursor_save_period;
    }
    co_await sleep_for(executor_, status_save_period);
    unsaved_.set();
  }
}

}  // namespace zef::migration
