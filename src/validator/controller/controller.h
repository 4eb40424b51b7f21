// The controller: looks after the workers of one validator. It rescues the shards of workers that stall, moves shards
// away from those that drain and towards those that have less to do, and runs as many workers as the law wants.
//
// Its whole state is the map and the workers' reports. Any process may run one; the one that holds the lease acts, the
// others watch, so that they know at once who is alive when it is their turn. Two that act at once only do things
// twice: every command is one that the map's compare-and-set, or the driver, refuses the second time.
//
// Thread rule: one executor. What it is given outlives it; destroying it drops what is under way.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "controller/autoscaling_policy.h"
#include "controller/driver.h"
#include "controller/failure_detector.h"
#include "controller/lease.h"
#include "controller/placement.h"
#include "controller/reports.h"

namespace zef::controller {

// How the controller hears of workers and tells them what to do. Every task ends in bounded time; a command that fails,
// or of which nothing is known, is given again when it is still needed.
class Workers {
 public:
  virtual ~Workers() = default;

  // The newest report of every worker that ever sent one to this process and is not known to have ended.
  [[nodiscard]] virtual std::vector<WorkerReport> reports() = 0;
  // Who did not answer lately, though its process takes connections.
  [[nodiscard]] virtual std::vector<WorkerId> busy() = 0;
  // All that have an Active head as far as is known, whether or not they ever answered.
  [[nodiscard]] virtual std::vector<WorkerId> known() { return {}; }
  // Who cannot serve any more. The callback is called when there is news of that; an empty one ends the calls.
  [[nodiscard]] virtual std::vector<GoneWorker> gone() { return {}; }
  virtual void on_gone(std::function<void()> /*callback*/) {}
  // Seals a worker that owns nothing, so that nobody looks for it any more.
  virtual Task<Result<void>> dismiss(WorkerId /*worker*/) { co_return Result<void>{}; }
  // Some workers must be about to start: they are to be found soon.
  virtual void expect_more() {}
  // Reads the map.
  virtual Task<Result<ShardOwners>> owners() = 0;
  // Whether damage keeps the shard from moving: its group is unreadable, or its running owner cannot load it.
  [[nodiscard]] virtual bool is_blocked(ShardId /*shard*/) const { return false; }
  // A planned move; done when the map names the new owner.
  virtual Task<Result<void>> move(Move move) = 0;
  // The rescuer seals the victim's log, unless that has been done, and takes these shards, as far as they are still the
  // victim's.
  virtual Task<Result<void>> fail_over(Failover failover) = 0;
  // From now on the worker reports that it is retiring, and drains; or, if it was, that it stays.
  virtual Task<Result<void>> retire(WorkerId worker, bool away) = 0;
};

struct ControllerOptions {
  bool pool = false;  // a platform starts and stops the workers: neither the law nor the driver is asked
  AutoscalingPolicy autoscaling;
  PlacementOptions placement;
  LeaseOptions lease;
  FailureDetectorOptions failure_detector;
  Duration tick_every = std::chrono::milliseconds(500);  // suspicion, rescues, moves
  Duration lease_every = std::chrono::seconds(1);  // a read and, for the holder, a write, which the store may bill
  Duration autoscale_every = std::chrono::seconds(5);
  Duration map_every = std::chrono::minutes(1);  // when nothing happens; else at every tick
};

// For operators.
struct ControllerStatus {
  bool leads = false;
  std::string leader;              // of the process that holds the lease
  int wanted = 0;                  // workers
  std::string because;             // why the law wants that
  std::vector<WorkerId> suspects;  // that own shards
  std::vector<Move> moves;         // under way
  std::size_t orphans = 0;         // shards whose owner is suspect or nobody
  std::uint64_t moves_begun = 0;   // so far, by this process
  std::uint64_t failovers_begun = 0;
  unsigned lease_takeovers = 0;  // of an expired lease, lately, up to the last one by this process (lease_health.h)
  bool pool = false;             // then `wanted` is the number of workers that take shards
};

class Controller {
 public:
  Controller(Executor& executor, Rng& rng, store::ObjectStore& store, Workers& workers, Driver& driver,
             ControllerOptions options);
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;
  ~Controller();

  void start();
  // Gives no more commands and gives up the lease; those under way go on.
  Task<void> stop();
  [[nodiscard]] const ControllerStatus& status() const { return status_; }

 private:
  Task<void> run();
  Task<> look_often();
  Task<> keep_lease();
  Task<> note_takeover();
  Task<void> tick();
  void observe();
  void observe_gone();
  Task<bool> read_map();
  void note_new_owners(const ShardOwners& next);
  void plan();
  [[nodiscard]] std::vector<PlacedWorker> placed_workers() const;
  [[nodiscard]] std::vector<PlacedShard> placed_shards() const;
  [[nodiscard]] std::vector<Move> under_way() const;
  void dismiss_abandoned();
  Task<> dismiss(WorkerId worker);
  [[nodiscard]] int takers() const;
  Task<> scale();
  Task<void> autoscale();
  [[nodiscard]] AutoscalingInput measured(int set) const;
  Task<void> grow(int set, int wanted);
  Task<void> shrink(int set);
  Task<void> retire_drained(int set);
  Task<void> carry_out(Move move);
  Task<void> carry_out(Failover failover);
  [[nodiscard]] bool owns_something(const WorkerId& worker) const;

  Executor& executor_;
  store::ObjectStore& store_;
  Workers& workers_;
  Driver& driver_;
  const ControllerOptions options_;
  Lease lease_;
  FailureDetector failure_detector_;
  AutoscalingHistory history_;
  ControllerStatus status_;
  bool stopping_ = false;
  bool leads_ = false;
  std::uint64_t term_ = 0;  // of the lease, in which history_ was measured
  std::vector<std::uint64_t> takeovers_ms_;
  Event wake_;        // there is something to do before the next tick
  Event lease_idle_;  // no request about the lease is under way

  std::map<WorkerId, WorkerReport> reports_;
  ShardOwners owners_;  // empty: never read
  bool map_is_old_ = true;
  MonotonicTime map_read_{};
  std::size_t gone_ = 0;  // workers, at the last look
  std::set<WorkerId> dismissing_;
  std::optional<MonotonicTime> stranded_since_;  // a worker is stopping, and none can take its shards
  bool scaling_ = false;
  MonotonicTime autoscaled_at_{};
  std::map<std::uint16_t, Move> moves_;                                      // planned, under way
  std::map<std::pair<WorkerId, WorkerId>, std::vector<ShardId>> failovers_;  // by (victim, rescuer), under way
  TaskScope scope_;
};

}  // namespace zef::controller
