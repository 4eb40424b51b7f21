// Storage faults. A backup is a step of its own at any time, so restoring it can bring back every earlier version.
#include <utility>

#include "model/anchor/steps.h"

namespace zef::model::anchor {
namespace {

// Exchanges the objects that the fault affects with those in the backup.
void swap_with_backup(State& state, InjectedFault fault) {
  Backup& backup = state.backup;
  const Small worker = backup.worker;
  if (fault == InjectedFault::rollback || fault == InjectedFault::process || fault == InjectedFault::copy)
    std::swap(state.store, backup.store);
  if (fault == InjectedFault::group) std::swap(state.store.group, backup.store.group);
  if (fault == InjectedFault::head) std::swap(state.store.heads[worker], backup.store.heads[worker]);
  if (fault == InjectedFault::owners) std::swap(state.anchor.owners, backup.anchor.owners);
  if (fault == InjectedFault::watermark) std::swap(state.anchor.watermarks[worker], backup.anchor.watermarks[worker]);
}

}  // namespace

// The validator must survive the loss of a SEAL or of an object of the anchor without an alarm.
State Steps::after_fault() const {
  State next = now_;
  ++next.history.faults;
  const InjectedFault fault = bounds_.fault;
  if (fault != InjectedFault::seal && fault != InjectedFault::owners && fault != InjectedFault::watermark)
    next.history.damaged = true;
  return next;
}

void Steps::revert() const {
  State next = after_fault();
  swap_with_backup(next, bounds_.fault);
  if (next.store == now_.store && next.anchor == now_.anchor) return;
  if (next.history.faults < bounds_.faults) step(next, "FAULT: the backup and the current version change places");
  next.backup = {};
  step(next, "FAULT: the backup is restored");
}

// Rescuers run on the reverted machine or elsewhere. Other workers continue their replays and moves.
void Steps::revert_process() const {
  State next = after_fault();
  const Backup& backup = now_.backup;
  next.store = backup.store;
  next.upkeep = backup.upkeep;
  next.workers[backup.worker] = backup.memory;
  next.workers[backup.worker].process.reverted = true;
  next.backup = {};
  step(next, "FAULT: the store and {}'s memory are reverted", letter(backup.worker));
  next.rescuers = backup.rescuers;
  step(next, "FAULT: the store, the rescuers and {}'s memory are reverted", letter(backup.worker));
}

// The definition of an outdated copy, for the property. The start-up check reads less.
bool Steps::lacks_anchored(const Store& store) const {
  for (Small worker = 0; worker < bounds_.workers; ++worker)
    for (Small slot = store.heads[worker].trim; slot < now_.anchor.watermarks[worker].slots; ++slot)
      if (!is_segment(store.slots[worker][slot])) return true;
  return !follows(now_.anchor.owners, store.group) || (now_.anchor.neighbour_slot && !store.neighbour_slot);
}

// A current copy is as good as the right store, which its use outdates.
void Steps::change_store() const {
  State next = after_fault();
  swap_with_backup(next, InjectedFault::copy);
  for (Worker& worker : next.workers)
    if (worker.runs()) worker = {.phase = Worker::stopped};
  next.rescuers = {};
  next.upkeep = {};
  if (now_.history.faults == 0) {
    next.history.copy_was_current = !lacks_anchored(next.store);
    next.history.damaged = !next.history.copy_was_current;
    return step(next, "FAULT: all processes stop, and the backup replaces the store");
  }
  next.history.damaged = now_.history.copy_was_current;
  next.backup = {};
  if (lacks_anchored(next.store)) raise_alarm(next, History::outdated);
  step(next, "all processes stop, and the right store returns");
}

void Steps::lose(Small worker) const {
  const auto lose_if = [&](bool applies, std::string_view object, const auto& remove) {
    if (!applies) return;
    State next = after_fault();
    remove(next);
    if (next.store != now_.store || next.anchor != now_.anchor) step(next, "FAULT: the store loses {}", object);
  };
  const auto its = [&](const std::string& object) { return describe_ ? letter(worker) + ("'s " + object) : ""; };
  const InjectedFault fault = bounds_.fault;
  lose_if(fault == InjectedFault::group && worker == 0, "the group", [](State& next) { next.store.group = {}; });
  lose_if(fault == InjectedFault::owners && worker == 0, "owners", [](State& next) { next.anchor.owners = {}; });
  lose_if(fault == InjectedFault::head, its("head"), [&](State& next) { next.store.heads[worker] = {Head::lost}; });
  lose_if(fault == InjectedFault::watermark, its("watermark"),
          [&](State& next) { next.anchor.watermarks[worker] = {}; });
  for (Small slot = 0; slot <= slots_max && (fault == InjectedFault::slot || fault == InjectedFault::seal); ++slot)
    lose_if(now_.store.slots[worker][slot] == (fault == InjectedFault::slot ? Slot::segment : Slot::seal),
            its("slot " + std::to_string(slot)), [&](State& next) { next.store.slots[worker][slot] = Slot::free; });
  for (Small number = 1; number <= now_.history.checkpoints && fault == InjectedFault::checkpoint; ++number)
    lose_if(now_.history.saved[number].worker == worker, its("checkpoint " + std::to_string(number)),
            [&](State& next) { next.store.checkpoints &= static_cast<Small>(~bit(number)); });
}

void Steps::inject_fault() const {
  const InjectedFault fault = bounds_.fault;
  if (fault == InjectedFault::none || now_.history.faults == bounds_.faults) return;
  if (fault == InjectedFault::copy && now_.history.faults == 0 && !now_.anchor.neighbour_slot) {
    State next = now_;
    next.store.neighbour_slot = next.anchor.neighbour_slot = true;
    step(next, "the owner of another shard anchors a slot");
  }
  if (now_.backup.taken && fault == InjectedFault::process) return revert_process();
  if (now_.backup.taken) return fault == InjectedFault::copy ? change_store() : revert();
  for (Small worker = 0; worker < bounds_.workers; ++worker) lose(worker);
  if (fault == InjectedFault::slot || fault == InjectedFault::seal || fault == InjectedFault::checkpoint)
    return;  // they have one version
  const bool per_worker =
      fault == InjectedFault::head || fault == InjectedFault::watermark || fault == InjectedFault::process;
  for (Small worker = 0; worker < (per_worker ? bounds_.workers : Small{1}); ++worker) {
    State next = now_;
    next.backup = {.taken = true, .worker = worker};
    swap_with_backup(next, fault);
    next.store = now_.store;
    next.anchor = now_.anchor;
    if (fault == InjectedFault::process) {
      next.backup.memory = now_.workers[worker];
      next.backup.rescuers = now_.rescuers;
      next.backup.upkeep = now_.upkeep;
      if (now_.workers[worker].runs()) step(next, "a snapshot of the store and {}'s memory is taken", letter(worker));
    } else if (per_worker) {
      step(next, "a backup of {}'s object is taken", letter(worker));
    } else {
      step(next, "a backup is taken");
    }
  }
}

}  // namespace zef::model::anchor
