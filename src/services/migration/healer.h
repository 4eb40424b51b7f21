// The healer of a running validator (docs/internals/healing.md). It decides when Lag (lag.h) probes, runs its duties after
// each probe, and keeps the object `healing`. The controller that holds the lease runs it, and so does `zef validator`.
//
// It acts only when probe_soon() is called, and then repeats what is unfinished, with pauses that double from 10 s to an
// hour without progress (H5). Otherwise it has no timer, and sends no query and no store request.
//
// Thread rule: the executor's thread. Destruction at any moment is equivalent to a crash. The parts outlive it.
#pragma once

#include <list>

#include "migration/healer_status.h"
#include "migration/lag.h"
#include "migration/own_worker.h"

namespace zef::migration {

class Healer {
 public:
  struct Parts {
    QuorumDriver& quorum;
    ValidatorConnection& own;  // not through a public address, at which another key may serve
    WorkerCall call_worker;
    store::ObjectStore& store;
    PublishedHistory* published = nullptr;
    std::function<void()> on_saved{};  // after each attempt to write the object
  };
  // What a duty has left to do.
  enum class Step : std::uint8_t {
    done,      // nothing, until the next call of probe_soon()
    waiting,   // the probe repeats after a longer pause
    advanced,  // the probe repeats after the shortest pause
  };
  // Runs after each probe, unless its previous run has not ended. Duties run concurrently with each other and with passes.
  using Duty = std::function<Task<Step>(Reach)>;

  explicit Healer(Parts parts);
  void add_duty(Duty duty) { duties_.push_back({std::move(duty)}); }
  // Reads the saved cursors and status. Call it before the first probe. Errors: those of the store.
  Task<Result<void>> load();
  void probe_soon(Reach reach);
  // Writes the object if anything but the time of being level has changed. Call before a rest and before a stop.
  Task<> save();
  // Ends all work at once. Call it first if the duties use objects that are destroyed before this one.
  void stop() {
    scope_.clear();
    lag_.stop();
  }

  [[nodiscard]] const Parts& parts() const { return parts_; }
  [[nodiscard]] Lag& lag() { return lag_; }
  [[nodiscard]] BatchLinks& links() { return links_; }  // whose bulk queries use the validator's budgets (H4)
  // The saved status until the first probe. Duties set their own fields, and then call status_changed().
  [[nodiscard]] HealerStatus& status() { return status_; }
  void status_changed();

 private:
  struct DutyState {
    Duty run;
    bool is_running = false;
    std::optional<Reach> wanted_again{};
    Step last = Step::done;
  };
  Task<> run();
  [[nodiscard]] bool is_unfinished();
  void start_duties(Reach reach);
  Task<> run_duty(DutyState& duty);
  void on_pass_end();
  void update_status();
  Task<> watch_progress();
  [[nodiscard]] HealingRecord record();
  Task<> keep_saved();

  Parts parts_;
  Executor& executor_ = parts_.quorum.executor();
  Credentials credentials_{executor_, parts_.call_worker, parts_.own.info().public_key};
  BatchLinks links_{parts_.quorum, &credentials_};
  Lag lag_;
  std::list<DutyState> duties_;
  HealerStatus status_;
  std::optional<HealingRecord> saved_;  // empty until it is loaded
  std::optional<Reach> wanted_;
  MonotonicTime wanted_level_ = MonotonicTime::min();  // the last call of probe_soon() for all peers
  bool was_level_ = false;
  bool is_watching_ = false;
  Backoff pauses_{std::chrono::seconds(10), std::chrono::hours(1)};
  std::uint64_t requests_at_pause_ = 0;
  Event changed_{executor_};
  Event unsaved_{executor_};
  PrioritySemaphore writing_{executor_, 1};
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::migration
