// The only worker of a validator, which exists while clients need it (docs/internals/storage.md#the-single-process).
//
//   resting -> waking -> awake -> falling_asleep -> resting       after a failure: backing_off -> resting
//
// Each wake is an ordinary takeover by a new worker. No write reaches the store before the probe has passed, or if the
// store lacks what the previous worker left (ledger/ownership/footprint.h). Before resting, the worker pays out fees, delivers
// effects for at most 2 s, saves all shard groups, publishes for at most 8 s (3 s when stopping), and seals its WAL. At
// rest there is no worker, timer or store request.
//
// Thread rule: one executor. Destruction at any moment is equivalent to a crash. Only the handler on_taken is called
// from inside the worker.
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
    // Time without visits before a rest; zero: never. Instance timers (L5) run for up to 60 s and restart at each wake.
    Duration idle_time = std::chrono::seconds(120);
    std::function<Task<Result<void>>()> admit;  // whether this is the right store; reads only; may be empty
    // After a failed wake or fencing, visits are refused for 50 to 100 % of this time, which doubles with each failure.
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
    std::uint64_t losses = 0;  // activations that another process has fenced
    std::uint64_t failed_wakes = 0;
  };
  using Visit = std::shared_ptr<void>;

  // All but the options and handlers must outlive it.
  OnDemand(Worker::World world, const protocol::Genesis& genesis, const crypto::Signer& key, Options options,
           Handlers handlers);

  // Checks that the store is this validator's, and probes it. Call it once; visits may come meanwhile. After an error,
  // all visits are refused.
  Task<Result<void>> start();
  // Call for each client query. Wakes the worker if necessary, and returns when it can take the query. The worker does
  // not rest while the visit exists, but it may be fenced. Errors: unavailable, with the cause.
  Task<Result<Visit>> enter();
  // Refuses new visits, waits briefly for open ones, and rests. After an error, the next worker must seal this one.
  Task<Result<void>> stop();

  [[nodiscard]] State state() const { return state_; }
  // How long visits will still be refused.
  [[nodiscard]] Duration retry_after() const;
  // An error if the last rest left a loss unrepaired, or could not rule one out. The next wake clears it.
  [[nodiscard]] const Result<void>& last_save() const { return last_save_; }
  [[nodiscard]] bool is_repairing() const { return worker_ && worker_->is_repairing(); }
  // nullptr unless it is awake.
  [[nodiscard]] Worker* worker() const { return state_ == State::awake ? worker_.get() : nullptr; }
  // Includes a worker that is waking or falling asleep, which also signs. Zero without a worker.
  [[nodiscard]] ledger::WorkerId worker_id() const { return worker_ ? worker_->id() : ledger::WorkerId{}; }
  [[nodiscard]] const Metrics& metrics() const { return metrics_; }
  // The worker's faults. Without a worker: the cause of a failed wake, and the last worker's faults but for those of the
  // store's availability and of the signer.
  [[nodiscard]] std::vector<WorkerFault> faults() const;
  // Worker::check_health() while it is awake; otherwise no request is made. It neither wakes the worker nor keeps it
  // awake.
  Task<WorkerHealth> check_health(Duration fresh_for);

 private:
  struct Visits {
    std::size_t open = 0;
    MonotonicTime last;
  };
  Task<Result<void>> check_store();
  Task<> live();
  Task<Result<void>> wake_serve_and_rest();
  Task<> stay_awake();
  Task<Result<void>> unless_fenced(Task<Result<void>> step, bool is_optional = false);
  Task<> run_check(Duration fresh_for, std::shared_ptr<std::optional<WorkerHealth>> outcome);
  void detect_pause();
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
  Event changed_{world_.executor};    // pulsed, so that waiters recheck their conditions
  Event interrupt_{world_.executor};  // wakes the activation before its next heartbeat
  std::shared_ptr<Visits> visits_ = std::make_shared<Visits>();
  std::optional<Error> unusable_;  // why start() failed
  std::optional<Error> fenced_;    // in this activation
  std::string refusal_;            // while backing off
  MonotonicTime back_off_until_;
  std::vector<WorkerFault> last_faults_;
  Result<void> last_end_;
  Result<void> last_save_;
  bool stopping_ = false;
  MonotonicTime work_ends_ = MonotonicTime::max();  // while it stops
  // When the process was last seen running, and how many pauses it has noticed.
  MonotonicTime seen_;
  WallTime seen_wall_;
  std::uint64_t pauses_ = 0;
  std::uint64_t pauses_checked_ = 0;  // the value of pauses_ when the head was last found Active
  bool checking_head_ = false;
  std::unique_ptr<Worker> worker_;
  TaskScope of_worker_;  // tasks that use worker_
  TaskScope scope_;      // last: its task uses everything above
};

[[nodiscard]] std::string_view name_of(OnDemand::State state);

}  // namespace zef::worker
