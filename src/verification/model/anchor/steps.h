// The successors of one state of the anchor model. A step is one store request. A read and the compare-and-set of that
// version are one step if no other request lies between them, because a mismatch only repeats both.
#pragma once

#include <fmt/core.h>

#include <functional>
#include <string>
#include <utility>

#include "model/anchor/model.h"
#include "model/anchor/state.h"

namespace zef::model::anchor {

constexpr char letter(Small worker) { return static_cast<char>('A' + worker); }

// Only the loss of slots needs the wait. Under other faults, the model also allows a vote to leave once it is confirmed.
constexpr bool waits_for_anchor(InjectedFault fault, Rule rule) {
  return rule != Rule::anchor_wait_ignored &&
         (fault == InjectedFault::rollback || fault == InjectedFault::slot || fault == InjectedFault::seal ||
          fault == InjectedFault::process || fault == InjectedFault::copy);
}

// Whether replay would read this slot of the open range.
constexpr bool needs_slot(const Store& store, Small worker, int slot) {
  const Group& group = store.group;
  return !group.lost() && group.open().worker == worker && slot >= group.open().from &&
         slot >= store.heads[worker].trim;
}

class Steps {
 public:
  using Found = std::function<void(const State&, const std::string&)>;

  Steps(const Bounds& bounds, Rule rule, const State& now, const Found& found, bool describe)
      : bounds_(bounds), rule_(rule), now_(now), found_(found), describe_(describe) {}

  void write_wal(Small self) const;
  void write_watermark(Small self) const;
  void own_shard(Small self) const;
  void fail_over(Small index) const;
  void checkpoint(Small self) const;
  void collect() const;
  void repair() const;
  void start() const;
  void inject_fault() const;

 private:
  [[nodiscard]] bool broken(Rule rule) const { return rule_ == rule; }
  template <class... Args>
  void step(const State& next, fmt::format_string<Args...> text, Args&&... args) const {
    found_(next, describe_ ? fmt::format(text, std::forward<Args>(args)...) : std::string());
  }
  static void raise_alarm(State& next, History::Alarm alarm) {
    if (!next.history.damaged) next.history.false_alarm = alarm;
  }

  // wal.cpp
  void append(Small self) const;
  // watermark.cpp
  [[nodiscard]] bool tracks_writes() const;
  [[nodiscard]] Small anchored_slots(Small self) const;
  [[nodiscard]] Watermark watermark_of(Small self, Small slots) const;
  void raise_watermark(Small self, Small slots) const;
  // ownership.cpp
  [[nodiscard]] bool follows(const Owners& owners, const Group& entry) const;
  [[nodiscard]] bool change_owner(State& next, Range closed, Small recipient, Small from) const;
  void read_entry(Small self) const;
  [[nodiscard]] bool has_foreign_slot(Small worker) const;
  void replay(Small self) const;
  void replay_slot(Small self) const;
  void take(Small self) const;
  void claim(Small self) const;
  // failover.cpp
  void begin_failover(Small index, Small victim) const;
  void seal(Small index) const;
  void reassign(Small index) const;
  // upkeep.cpp
  void read_for_collection(Small worker) const;
  void plan_collection(State& next) const;
  void delete_garbage() const;
  // start.cpp
  void check_store(Small self) const;
  // faults.cpp
  void revert_process() const;
  [[nodiscard]] bool lacks_anchored(const Store& store) const;
  void change_store() const;
  void revert() const;
  void lose(Small worker) const;
  [[nodiscard]] State after_fault() const;

  const Bounds& bounds_;
  Rule rule_;
  const State& now_;
  const Found& found_;
  bool describe_;
};

}  // namespace zef::model::anchor
