// The only worker of a validator, which exists while clients need it (docs/internals/single-process.md).
//
//   resting -> waking -> awake -> falling_asleep -> resting       a wake or a life that fails -> backing_off -> resting
//
// Each wake is an ordinary takeover by a new worker. No write reaches the store before the probe has passed, or if the
// store lacks what the previous worker left (ledger/footprint.h).
// At rest there is no worker, no timer and no store request.
//
// Thread rule: one executor. Destroying it at any moment is a crash. Handlers are never called inside a worker's call,
// but for on_taken.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "base/backoff.h"
#include "worker/gated_store.h"
#include "worker/worker.h"

namespace zef::worker {

class OnDemand {
 public:
  struct Options {
    WorkerOptions worker;
    // Without a visit, before the rest; zero: never. Timers of instances (L5) run for up to 60 s and restart at each wake.
    Duration idle_time = std::chrono::seconds(120);
    std::function<Task<Result<void>>()> admit;  // whether this is the right store; reads only; may be empty
    // After a failed wake or a lost life, visits are refused for half of this time to all of it. It doubles with each
    // further one.
    Duration back_off_first = std::chrono::seconds(10);
    Duration back_off_max = std::chrono::minutes(5);
  };
  // Each may be empty.
  struct Handlers {
    std::function<void(Worker&)> on_taken;  // the map names this worker, which has yet to load its shards
    std::function<void(Worker&)> on_awake;
    std::function<void(Worker&)> on_gone;  // it is about to be destroyed: rested, fenced, or failed to start
  };
  enum class State { resting, waking, awake, falling_asleep, backing_off, stopped };
  struct Metrics {
    std::uint64_t wakes = 0, rests = 0;
    std::uint64_t losses = 0;  // lives that another process has ended
    std::uint64_t failed_wakes = 0;
  };
  using Visit = std::shared_ptr<void>;

  // All but the options and handlers must outlive it.
  OnDemand(Worker::World world, const protocol::Genesis& genesis, const crypto::Signer& key, Options options,
           Handlers handlers);

  // Checks that the store is this validator's, and probes it. Call it once; visits may come meanwhile. After an error, all
  // visits are refused.
  Task<Result<void>> start();
  // For each query of a client: wakes the worker if need be, and returns when the query may be sent to it. The worker does
  // not rest while the visit exists, but it may be fenced. Errors: unavailable, with the cause.
  Task<Result<Visit>> enter();
  // Refuses further visits, waits briefly for those that exist, and rests. An error: the next worker has to seal this one.
  Task<Result<void>> stop();

  [[nodiscard]] State state() const { return state_; }
  // How long visits will still be refused.
  [[nodiscard]] Duration retry_after() const;
  // nullptr unless it is awake.
  [[nodiscard]] Worker* worker() const { return state_ == State::awake ? worker_.get() : nullptr; }
  // Also of a worker that is waking or falling asleep, which signs too. Zero if there is none.
  [[nodiscard]] ledger::WorkerId worker_id() const { return worker_ ? worker_->id() : ledger::WorkerId{}; }
  [[nodiscard]] const Metrics& metrics() const { return metrics_; }
  // Those of the worker. Without one: what the last worker knew of lost votes, and why the last wake failed.
  [[nodiscard]] std::vector<Fault> faults() const;
  // Worker::check_health() while it is awake; otherwise no request is made. It neither wakes the worker nor keeps it awake.
  Task<Health> check_health(Duration fresh_for);

 private:
  struct Visits {
    std::size_t open = 0;
    MonotonicTime last;
  };
  Task<Result<void>> check_store();
  Task<> probe_store(std::optional<Result<void>>& outcome, Event& done);
  Task<> live();
  Task<Result<void>> wake_serve_and_rest();
  Task<> stay_awake();
  Task<Result<void>> unless_fenced(Task<Result<void>> step);
  Task<> run_step(Task<Result<void>> step, std::optional<Result<void>>& outcome);
  Task<> run_check(Duration fresh_for, std::shared_ptr<std::optional<Health>> outcome);
  void look_for_pause();
  Task<> check_head();
  void fence(Error why);
  void set_state(State state);
  void notify();

  Worker::World world_;
  const protocol::Genesis& genesis_;
  const crypto::Signer& key_;
  Options options_;
  Handlers handlers_;
  GatedStore gate_{world_.executor, world_.store};
  Backoff back_off_{options_.back_off_first, options_.back_off_max};
  State state_ = State::resting;
  Metrics metrics_;
  Event admitted_{world_.executor};   // Options::admit has returned
  Event changed_{world_.executor};    // set and reset at once: whoever waits looks again
  Event interrupt_{world_.executor};  // the life has something to do before its next heartbeat
  std::shared_ptr<Visits> visits_ = std::make_shared<Visits>();
  std::optional<Error> unusable_;  // why start() failed
  std::optional<Error> fenced_;    // of this life
  std::string refusal_;            // while backing off
  MonotonicTime back_off_until_;
  std::vector<Fault> last_faults_;
  Result<void> last_end_;
  bool stopping_ = false;
  // When the process was last seen running, and how many pauses it has noticed.
  MonotonicTime seen_;
  WallTime seen_wall_;
  std::uint64_t pauses_ = 0;
  std::uint64_t pauses_checked_ = 0;  // the worker's head was Active after so many
  bool checking_head_ = false;
  std::unique_ptr<Worker> worker_;
  TaskScope of_worker_;  // tasks that use worker_
  TaskScope scope_;      // last: its task uses everything above
};

[[nodiscard]] std::string_view name_of(OnDemand::State state);

}  // namespace zef::worker
