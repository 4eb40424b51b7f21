#include "sim/schedule.h"

#include <algorithm>
#include <utility>

#include "sim/cost.h"

namespace zef::sim {

// ---- SimExecutor

void SimExecutor::post(Callback callback) {
  if (alive_) schedule_.ready_.push_back({this, std::move(callback)});
}
void SimExecutor::at_turn_end(Callback callback) {
  if (alive_) schedule_.iteration_ends_.push_back({this, std::move(callback)});
}
TimerId SimExecutor::after(Duration delay, Callback callback) {
  if (!alive_) return TimerId::none;
  return schedule_.add_timer(*this, schedule_.now_ + std::max(delay, Duration::zero()), std::move(callback));
}
void SimExecutor::cancel(TimerId timer) {
  const auto number = static_cast<std::uint64_t>(timer);
  const auto slot = static_cast<std::uint32_t>(number >> 32);
  if (number == 0 || slot >= schedule_.slots_.size()) return;
  Schedule::Slot& found = schedule_.slots_[slot];
  if (found.generation != static_cast<std::uint32_t>(number)) return;
  ++found.generation;  // invalidates its heap entry
  Callback dropped = std::exchange(found.item.callback, nullptr);
}
MonotonicTime SimExecutor::now() const { return schedule_.now_ + monotonic_offset_; }
WallTime SimExecutor::wall_now() const {
  return WallTime{std::chrono::hours(24 * 365 * 50)} + schedule_.now_.time_since_epoch() + wall_offset_;
}
void SimExecutor::stand_still(Duration time) { still_until_ = std::max(still_until_, schedule_.now_ + time); }
// The clocks are set back at once, which the process cannot see: it runs again only when they have caught up.
bool SimExecutor::freeze(Duration time, bool monotonic_stops, bool wall_stops) {
  if (still_until_ >= schedule_.now_) return false;
  stand_still(time);
  if (monotonic_stops) monotonic_offset_ -= time;
  if (wall_stops) wall_offset_ -= time;
  return true;
}

// ---- Schedule

void Schedule::clear() {
  for (const auto& process : processes_) process->kill();
  // What is destroyed may destroy more, but nothing can be added.
  while (!ready_.empty() || !iteration_ends_.empty() || !slots_.empty()) {
    const auto ready = std::exchange(ready_, {});
    const auto iteration_ends = std::exchange(iteration_ends_, {});
    const auto slots = std::exchange(slots_, {});
  }
  due_.clear();
  free_slots_.clear();
}

SimExecutor& Schedule::make_process() { return *processes_.emplace_back(std::make_unique<SimExecutor>(*this)); }

TimerId Schedule::add_timer(SimExecutor& process, MonotonicTime when, Callback callback) {
  std::uint32_t slot = 0;
  if (free_slots_.empty()) {
    slot = static_cast<std::uint32_t>(slots_.size());
    slots_.emplace_back().generation = 1;  // never 0: TimerId::none
  } else {
    slot = free_slots_.back();
    free_slots_.pop_back();
  }
  slots_[slot].item = {&process, std::move(callback)};
  due_.push_back({when, ++order_, slot});
  std::ranges::push_heap(due_, std::greater<>());
  return static_cast<TimerId>(static_cast<std::uint64_t>(slot) << 32 | slots_[slot].generation);
}

void Schedule::run(Item item) {
  if (!item.process->alive_) return;
  if (item.process->still_until_ > now_) {
    add_timer(*item.process, item.process->still_until_, std::move(item.callback));
    return;
  }
  const Duration before = cost_so_far();
  item.callback();
  if (!item.process->who_.empty()) add_cost(*item.process, cost_so_far() - before);
}

void Schedule::add_cost(SimExecutor& process, Duration cost) {
  if (process.turn_ != now_) process.cost_ = Duration::zero();
  process.turn_ = now_;
  const bool was_long = process.cost_ > stall_max_;
  process.cost_ += cost;
  if (on_stall_ && !was_long && process.cost_ > stall_max_) on_stall_(process.who_, process.cost_);
}

void Schedule::fire(std::uint32_t slot) {
  // The timer of a paused process keeps its id, so that it can still be cancelled.
  if (const Item& due = slots_[slot].item; due.callback && due.process->alive_ && due.process->still_until_ > now_) {
    due_.push_back({due.process->still_until_, ++order_, slot});
    std::ranges::push_heap(due_, std::greater<>());
    return;
  }
  Item item = std::exchange(slots_[slot].item, {});
  ++slots_[slot].generation;
  if (slots_[slot].generation == 0) slots_[slot].generation = 1;
  free_slots_.push_back(slot);
  if (item.callback) run(std::move(item));  // else it was cancelled
}

bool Schedule::step() {
  ++steps_;
  if (!ready_.empty()) {
    Item next = std::move(ready_.front());
    ready_.pop_front();
    run(std::move(next));
    return true;
  }
  if (due_.empty() || (due_.front().when > now_ && !iteration_ends_.empty())) {
    if (iteration_ends_.empty()) return false;
    Item next = std::move(iteration_ends_.front());
    iteration_ends_.pop_front();
    run(std::move(next));
    return true;
  }
  const Due next = due_.front();
  std::ranges::pop_heap(due_, std::greater<>());
  due_.pop_back();
  if (next.when > now_) now_ = next.when;
  fire(next.slot);
  return true;
}

}  // namespace zef::sim
