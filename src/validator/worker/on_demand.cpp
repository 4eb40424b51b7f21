#include "worker/on_demand.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/text.h"
#include "ledger/external_anchor.h"
#include "ledger/identity/seat.h"
#include "ledger/ownership/fencing.h"
#include "worker/state/lost_votes_record.h"

namespace zef::worker {
namespace {

constexpr Duration heartbeat = std::chrono::milliseconds(250);
constexpr Duration pause_min = std::chrono::seconds(1);  // between two heartbeats, on either clock
constexpr Duration head_retry_delay = std::chrono::seconds(1);
constexpr Duration visit_wait_max = std::chrono::seconds(30);  // for a wake, a rest or the head
// Platforms allow 10 s to stop.
constexpr Duration last_visits_time_max = std::chrono::seconds(2);
constexpr Duration stop_publication_time_max = std::chrono::seconds(3);
constexpr Duration stop_work_time_max = std::chrono::seconds(4);
constexpr Duration stop_verification_time_max = std::chrono::seconds(1);  // after the work; the seal must follow
constexpr Duration rest_publication_time_max = std::chrono::seconds(8);

// For the faults that are kept between activations.
bool is_failed_wake(const WorkerFault& fault) { return fault.cause == std::string_view(cause::store); }

Task<> run_step(Task<Result<void>> step, std::optional<Result<void>>& outcome, Event& done) {
  outcome = co_await std::move(step);
  done.set();
}

}  // namespace

std::string_view name_of(OnDemand::State state) {
  switch (state) {
    case OnDemand::State::resting: return "resting";
    case OnDemand::State::waking: return "waking";
    case OnDemand::State::awake: return "awake";
    case OnDemand::State::falling_asleep: return "falling_asleep";
    case OnDemand::State::backing_off: return "backing_off";
    case OnDemand::State::stopped: return "stopped";
  }
  return "unknown";
}

OnDemand::OnDemand(Worker::World world, const protocol::Genesis& genesis, const crypto::Signer& key, Options options,
                   Handlers handlers)
    : world_(world), genesis_(genesis), key_(key), options_(std::move(options)), handlers_(std::move(handlers)) {
  options_.worker.single = true;
  options_.worker.on_taken = [this] {
    if (handlers_.on_taken) handlers_.on_taken(*worker_);
  };
}

void OnDemand::notify() {
  changed_.set();
  changed_.reset();
}

void OnDemand::set_state(State state) {
  state_ = state;
  notify();
}

// ---- the start

Task<Result<void>> OnDemand::start() {
  const auto checked = co_await check_store();
  if (checked) {
    gate_.open();
  } else {
    unusable_ = checked.error();
    gate_.bar(checked.error().message);
  }
  admitted_.set();
  notify();
  co_return checked;
}

// The identity is checked at each wake too. Here it lets a process with the wrong key or genesis fail at its start.
Task<Result<void>> OnDemand::check_store() {
  if (options_.admit) ZEF_CO_TRY(co_await options_.admit());
  admitted_.set();
  std::optional<Result<void>> probed;
  Event done(world_.executor);
  TaskScope scope;
  scope.spawn(
      run_step(ledger::probe_store(world_.executor, world_.store, world_.rng, options_.worker.has_external_anchor),
               probed, done));
  const protocol::Network network(genesis_);
  const auto seat =
      co_await ledger::find_seat(world_.store, network, key_.public_key(), options_.worker.newcomer, &world_.executor);
  const auto lost =
      co_await has_lost_votes(world_.executor, world_.store, lost_votes_object(network, key_.public_key()));
  if (lost.value_or(false)) last_faults_.push_back({cause::lost_votes, lost_votes_detail});
  const auto id = co_await ledger::read_store_id(world_.store);
  Result<void> anchored;
  if (options_.worker.check_anchor) anchored = co_await options_.worker.check_anchor();
  co_await done.wait();  // it deletes its object
  ZEF_CO_TRY(seat);
  ZEF_CO_TRY(*probed);
  ZEF_CO_TRY(lost);
  ZEF_CO_TRY(anchored);
  ZEF_CO_TRY_SET(options_.worker.store_id, id);
  co_return Result<void>{};
}

// ---- visits

Task<Result<OnDemand::Visit>> OnDemand::enter() {
  // Counted before the wake, so that the worker cannot rest before it has served the queries that woke it.
  ++visits_->open;
  Visit visit(visits_.get(), [visits = visits_, &clock = world_.executor](void* /*unused*/) {
    ZEF_CHECK(visits->open > 0);
    --visits->open;
    visits->last = clock.now();
  });
  for (std::optional<MonotonicTime> give_up;;) {
    const MonotonicTime now = world_.executor.now();
    if (unusable_) co_return fail(ErrorKind::unavailable, unusable_->message);
    if (stopping_) co_return fail(ErrorKind::unavailable, "this process is stopping");
    if (state_ == State::backing_off && now < back_off_until_) co_return fail(ErrorKind::unavailable, refusal_);
    if (state_ == State::resting || state_ == State::backing_off) scope_.spawn(live());
    if (state_ == State::awake && !fenced_) {
      ZEF_CHECK(worker_ != nullptr);
      detect_pause();
      if (pauses_checked_ == pauses_) co_return visit;
      if (!checking_head_) of_worker_.spawn(check_head());
      if (pauses_checked_ == pauses_) co_return visit;
    }
    if (!give_up) give_up = now + visit_wait_max;
    if (now >= *give_up)
      co_return fail(ErrorKind::unavailable,
                     fmt::format("this process is still waiting for its store (state: {})", name_of(state_)));
    co_await changed_.wait_for(*give_up - now);
  }
}

// A process that was frozen may have been replaced. This is for freshness only: a pause can go unnoticed, and an old
// response is that of a lagging validator.
void OnDemand::detect_pause() {
  const MonotonicTime now = world_.executor.now();
  const WallTime wall = world_.executor.wall_now();
  const Duration gap =
      std::max(now - std::exchange(seen_, now), std::chrono::abs(wall - std::exchange(seen_wall_, wall)));
  if (gap > pause_min && !mutant("stale_after_pause")) ++pauses_;
}

Task<> OnDemand::check_head() {
  ZEF_CHECK(!checking_head_);
  checking_head_ = true;
  while (pauses_checked_ != pauses_ && !fenced_) {
    const std::uint64_t pauses = pauses_;
    auto active = co_await ledger::check_active(world_.store, worker_->id(), &world_.executor);
    if (active)
      pauses_checked_ = pauses;
    else if (active.error().kind == ErrorKind::fenced)
      fence(std::move(active.error()));
    else
      co_await sleep_for(world_.executor, head_retry_delay);
  }
  checking_head_ = false;
  notify();
}

Duration OnDemand::retry_after() const {
  if (state_ != State::backing_off) return Duration::zero();
  return std::max(back_off_until_ - world_.executor.now(), Duration::zero());
}

// ---- an activation

void OnDemand::fence(Error why) {
  if (!fenced_) fenced_ = std::move(why);
  interrupt_.set();
}

// A fenced worker may never finish the step, which is then dropped. So is an optional one when a stop runs out of time,
// except during a repair, which is worth more than the seal.
Task<Result<void>> OnDemand::unless_fenced(Task<Result<void>> step, bool is_optional) {
  std::optional<Result<void>> outcome;
  TaskScope scope;
  scope.spawn(run_step(std::move(step), outcome, interrupt_));
  for (bool is_overtime = false; !outcome && !fenced_;) {
    interrupt_.reset();
    if (!is_optional || !stopping_ || is_overtime) {
      co_await interrupt_.wait();
    } else if (!co_await interrupt_.wait_for(std::max(work_ends_ - world_.executor.now(), Duration::zero()))) {
      co_await worker_->finish_verifying(stop_verification_time_max);
      is_overtime = worker_->is_repairing();
      if (is_overtime || outcome || fenced_) continue;
      log::warning("worker", "there was no time to save and publish everything, which is left to the next worker");
      co_return Result<void>{};
    }
  }
  if (fenced_) co_return std::unexpected(*fenced_);
  co_return std::move(*outcome);
}

Task<> OnDemand::stay_awake() {
  std::optional<MonotonicTime> stop_by;
  while (!fenced_) {
    detect_pause();
    const MonotonicTime now = world_.executor.now();
    if (stopping_ && !stop_by) stop_by = now + last_visits_time_max;
    if (stop_by && (visits_->open == 0 || now >= *stop_by)) co_return;
    const bool idle = visits_->open == 0 && now - visits_->last >= options_.idle_time && !worker_->maintaining() &&
                      !worker_->is_repairing();
    if (idle && options_.idle_time > Duration::zero() && !worker_->delays_rest()) co_return;
    interrupt_.set();  // drops the waiter of a wait that timed out
    interrupt_.reset();
    co_await interrupt_.wait_for(heartbeat);
  }
}

Task<Result<void>> OnDemand::wake_serve_and_rest() {
  ZEF_CHECK(state_ == State::waking);
  detect_pause();
  pauses_checked_ = pauses_;  // the takeover reads the head; one that takes over a second counts as a pause
  ZEF_CO_TRY(co_await unless_fenced(worker_->start()));
  ++metrics_.wakes;
  last_save_ = {};
  std::erase_if(last_faults_, is_failed_wake);
  visits_->last = world_.executor.now();
  set_state(State::awake);
  if (handlers_.on_awake) handlers_.on_awake(*worker_);
  co_await stay_awake();
  if (fenced_) co_return std::unexpected(*fenced_);
  set_state(State::falling_asleep);
  ZEF_CO_TRY(co_await unless_fenced(worker_->rest()));
  ZEF_CO_TRY(co_await unless_fenced(
      worker_->save_and_publish(stopping_ ? stop_publication_time_max : rest_publication_time_max), true));
  last_save_ = worker_->check_writes_kept();
  co_return !last_save_ && last_save_.error().kind == ErrorKind::corrupt ? last_save_ : Result<void>{};
}

Task<> OnDemand::live() {
  ZEF_CHECK(state_ == State::resting || state_ == State::backing_off);
  ZEF_CHECK(!worker_);  // two workers of one process would fence each other
  set_state(State::waking);
  co_await admitted_.wait();
  if (unusable_ || stopping_) co_return set_state(State::stopped);
  fenced_.reset();
  worker_ = std::make_unique<Worker>(
      Worker::World{world_.executor, world_.rng, gate_, world_.client_transport, world_.internal_transport}, genesis_,
      key_, options_.worker);
  worker_->on_fatal([this](Error why) { fence(std::move(why)); });
  const MonotonicTime began = world_.executor.now();
  last_end_ = co_await wake_serve_and_rest();
  const State ended_in = std::exchange(state_, State::falling_asleep);

  last_faults_ = worker_->faults();
  // The entries of a worker that was replaced look lost to it. Its successor reports any real damage. A worker that
  // was fenced by a missing or damaged object may have no successor.
  const bool was_replaced =
      !last_end_ && last_end_.error().kind == ErrorKind::fenced && last_end_.error().object.empty();
  std::erase_if(last_faults_, [&](const WorkerFault& fault) {
    return is_one_of(fault.cause, {cause::store, cause::signer}) || (was_replaced && fault.cause == cause::damage);
  });
  options_.worker.publication.inherited_failure = worker_->publication_failure();
  if (handlers_.on_gone) handlers_.on_gone(*worker_);
  of_worker_.clear();
  checking_head_ = false;
  const ledger::WorkerIdentity gone{.id = worker_->id()};
  const ledger::Slot slots = worker_->slots_confirmed();
  if (slots > 0 && !mutant("wake_forgets_predecessor")) options_.worker.predecessor = worker_->footprint();
  worker_.reset();

  // Sealing comes after the worker has dropped its requests: a watch on the store must see the last ones succeed, or it
  // would test the store at rest.
  const bool rested = ended_in == State::falling_asleep;
  ZEF_CHECK(rested || !last_end_);  // only an error ends an activation without a rest
  if (rested && last_end_) last_end_ = co_await ledger::seal_self(gate_, world_.rng, gone, slots, &world_.executor);
  if (rested || world_.executor.now() - began > options_.back_off_max) back_off_.reset();
  if (rested) {
    ++metrics_.rests;
    if (!last_end_) log::warning("worker", "the next wake has to seal this worker: {}", last_end_.error().message);
    log::info("worker", "the validator is at rest");
    co_return set_state(stopping_ ? State::stopped : State::resting);
  }
  const Error& why = last_end_.error();
  const bool lost = why.kind == ErrorKind::fenced;
  ++(lost ? metrics_.losses : metrics_.failed_wakes);
  refusal_ =
      fmt::format("{}: {}", lost ? "another process has taken over" : "this process could not wake", why.message);
  if (!lost) last_faults_.push_back({cause::store, refusal_});
  const Duration pause = mutant("loser_wakes_at_once") ? Duration::zero() : back_off_.take(world_.rng);
  back_off_until_ = world_.executor.now() + pause;
  log::warning("worker", "{}. Queries are refused for {} s", refusal_, pause / std::chrono::seconds(1));
  set_state(stopping_ ? State::stopped : State::backing_off);
}

Task<Result<void>> OnDemand::stop() {
  stopping_ = true;
  work_ends_ = world_.executor.now() + stop_work_time_max;
  interrupt_.set();
  if (state_ == State::resting || state_ == State::backing_off || !admitted_.is_set()) {
    set_state(State::stopped);
    co_return Result<void>{};
  }
  notify();
  while (state_ != State::stopped) co_await changed_.wait();
  ZEF_CHECK(!worker_);  // the caller may now destroy the store
  co_return last_end_;
}

// ---- health

// The cause of a failed wake is reported until a wake succeeds.
std::vector<WorkerFault> OnDemand::faults() const {
  if (unusable_) return {{cause::store, unusable_->message}};
  if (worker_ && state_ != State::waking) return worker_->faults();
  return last_faults_;
}

Task<> OnDemand::run_check(Duration fresh_for, std::shared_ptr<std::optional<WorkerHealth>> outcome) {
  *outcome = co_await worker_->check_health(fresh_for);
  notify();
}

Task<WorkerHealth> OnDemand::check_health(Duration fresh_for) {
  // A load balancer that is told of a fault may send no query that would end it. The back-off limits these wakes.
  if (state_ == State::backing_off && retry_after() == Duration::zero() &&
      std::ranges::any_of(last_faults_, is_failed_wake))
    scope_.spawn(live());
  const auto outcome = std::make_shared<std::optional<WorkerHealth>>();
  const std::uint64_t activation = metrics_.wakes;
  if (state_ == State::awake) of_worker_.spawn(run_check(fresh_for, outcome));
  while (!*outcome && state_ == State::awake && metrics_.wakes == activation) co_await changed_.wait();
  if (*outcome) co_return std::move(**outcome);
  const auto clock_ms = world_.executor.wall_now().time_since_epoch() / std::chrono::milliseconds(1);
  co_return WorkerHealth{.worker = {}, .clock_ms = static_cast<std::uint64_t>(clock_ms), .faults = faults()};
}

}  // namespace zef::worker
