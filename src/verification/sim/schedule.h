// Virtual time: one event queue for a simulated network, and an Executor for each simulated process. Time jumps from
// one event to the next, without real waiting.
//
// Thread rule: the simulation's thread. Order within one instant: posts in FIFO order, due timers, then
// end-of-iteration callbacks. Simultaneous arrivals thus share one iteration, as in the real event loop. A killed
// process runs nothing: its queued callbacks are destroyed. A stalled process (a swapping machine, a stopped container)
// runs its callbacks later.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/executor.h"

namespace zef::sim {

class Schedule;

class SimExecutor final : public Executor {
 public:
  explicit SimExecutor(Schedule& schedule) : schedule_(schedule) {}
  SimExecutor(const SimExecutor&) = delete;
  SimExecutor& operator=(const SimExecutor&) = delete;

  void post(Callback callback) override;
  void at_turn_end(Callback callback) override;
  TimerId after(Duration delay, Callback callback) override;
  void cancel(TimerId timer) override;
  [[nodiscard]] MonotonicTime now() const override;
  [[nodiscard]] WallTime wall_now() const override;

  // Nothing of this process runs from now on.
  void kill() { alive_ = false; }
  [[nodiscard]] bool alive() const { return alive_; }
  // Stalls the process for `time`.
  void stand_still(Duration time);
  // Stalls it, and optionally stops each clock, as in a suspended machine. False: already stalled.
  bool freeze(Duration time, bool monotonic_stops, bool wall_stops);
  void jump_wall(Duration by) { wall_offset_ += by; }
  void correct_slow_wall() { wall_offset_ = std::max(wall_offset_, Duration::zero()); }
  // Marks a server, whose iterations are measured (Schedule::on_stall).
  void serve_as(std::string who) { who_ = std::move(who); }

 private:
  friend class Schedule;
  Schedule& schedule_;
  bool alive_ = true;
  MonotonicTime still_until_{};
  Duration monotonic_offset_{};
  Duration wall_offset_{};
  std::string who_;
  MonotonicTime turn_{};  // the time of the last iteration
  Duration cost_{};       // its cost so far (sim/cost.h)
};

class Schedule {
 public:
  Schedule() = default;
  Schedule(const Schedule&) = delete;
  Schedule& operator=(const Schedule&) = delete;
  ~Schedule() { clear(); }

  // Stops the schedule and destroys all queued callbacks. Call it before destroying anything that they refer to.
  void clear();
  // The executor lives as long as the schedule.
  [[nodiscard]] SimExecutor& make_process();
  [[nodiscard]] MonotonicTime now() const { return now_; }
  // Runs the next event; false if there is none.
  bool step();
  // Runs until `done` holds (true) or the virtual timeout expires (false).
  template <class Done>
  bool run_until(Done done, Duration limit) {
    const MonotonicTime end = now_ + limit;
    while (!done()) {
      if (now_ > end || !step()) return false;
    }
    return true;
  }
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  // Called when a server's work in one instant exceeds the limit.
  using OnStall = std::function<void(const std::string& who, Duration cost)>;
  void on_stall(Duration limit, OnStall callback) {
    stall_max_ = limit;
    on_stall_ = std::move(callback);
  }

 private:
  friend class SimExecutor;
  struct Item {
    SimExecutor* process = nullptr;
    Callback callback;
  };
  // A timer's slot; reused with a new generation after it fires.
  struct Slot {
    Item item;
    std::uint32_t generation = 0;
  };
  struct Due {
    MonotonicTime when;
    std::uint64_t order = 0;
    std::uint32_t slot = 0;
    bool operator>(const Due& other) const { return when != other.when ? when > other.when : order > other.order; }
  };
  TimerId add_timer(SimExecutor& process, MonotonicTime when, Callback callback);
  void run(Item item);
  void add_cost(SimExecutor& process, Duration cost);
  void fire(std::uint32_t slot);

  MonotonicTime now_{};
  std::uint64_t order_ = 0;
  std::uint64_t steps_ = 0;
  Duration stall_max_{};
  OnStall on_stall_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::vector<Due> due_;  // a heap: earliest first
  std::deque<Item> ready_;
  std::deque<Item> iteration_ends_;
  std::deque<std::unique_ptr<SimExecutor>> processes_;
};

}  // namespace zef::sim
