// The workers' background tasks: checkpoints, garbage collection without a grace period, and the repair of the entry.
#include "model/anchor/steps.h"

namespace zef::model::anchor {

void Steps::checkpoint(Small self) const {
  const Worker& worker = now_.workers[self];
  const Publication& pending = now_.upkeep.publications[self];
  if (pending.checkpoint == 0) {
    if (worker.phase != Worker::serve || now_.history.checkpoints == bounds_.checkpoints) return;
    State next = now_;
    const Small number = ++next.history.checkpoints;
    next.history.saved[number] = {self, worker.votes};
    next.store.checkpoints |= bit(number);
    next.upkeep.publications[self] = {number, worker.epoch, worker.process.confirmed};
    return step(next, "{} saves checkpoint {} at slot {}", letter(self), number, worker.process.confirmed);
  }
  State next = now_;
  next.upkeep.publications[self] = {};
  Group& group = next.store.group;
  if (!group.names(self, pending.epoch)) return step(next, "{} abandons its checkpoint", letter(self));
  // A checkpoint waits for the watermark. Only a reverted process needs this rule.
  if (bounds_.fault == InjectedFault::process && anchored_slots(self) < pending.slot &&
      !broken(Rule::checkpoint_not_anchored))
    return;
  Range cut = group.open();
  cut.from = std::max(cut.from, pending.slot);
  if (!broken(Rule::cut_keeps_revision)) cut.revision = 0;
  group = {{cut}, 1, pending.checkpoint, static_cast<Small>(group.revision + 1)};
  step(next, "{} publishes checkpoint {}", letter(self), pending.checkpoint);
}

// Decides what is garbage, once the collector has made its three reads.
void Steps::plan_collection(State& next) const {
  Collector& pass = next.upkeep.collector;
  const Group& group = pass.group;
  if (group.lost() || (!follows(pass.owners, group) && !broken(Rule::collect_by_stale_map))) {
    pass = {};
    return raise_alarm(next, History::collector);
  }
  for (const Range& range : group.lineage())
    if (range.worker == pass.worker && (&range == &group.open() || range.from < range.to))
      pass.end = std::min(pass.end, range.from);
  const auto& saved = next.history.saved;
  const bool retired = pass.sealed && group.open().worker != pass.worker;
  for (Small number = 1; number <= next.history.checkpoints; ++number) {
    const bool replaced = number < group.checkpoint && saved[group.checkpoint].worker == pass.worker;
    if (saved[number].worker == pass.worker && number != group.checkpoint && (retired || replaced))
      pass.checkpoints |= bit(number);
  }
  pass = {Collector::trim, 0, pass.worker, pass.sealed, pass.end, group.revision, pass.checkpoints};
  if (pass.end == 0 && pass.checkpoints == 0) pass = {};
}

void Steps::read_for_collection(Small worker) const {
  enum Read : Small { wal_end, owners, map };
  const auto order = broken(Rule::map_before_owners) ? std::array{wal_end, map, owners}
                     : broken(Rule::head_after_map)  ? std::array{owners, map, wal_end}
                                                     : std::array{wal_end, owners, map};
  State next = now_;
  Collector& pass = next.upkeep.collector;
  pass.worker = worker;
  const Read read = order[pass.reads++];
  if (read == owners) pass.owners = now_.anchor.owners;
  if (read == map) pass.group = now_.store.group;
  if (read == wal_end) {
    const Head& head = now_.store.heads[worker];
    pass.sealed = head.status == Head::sealed;
    if (!pass.sealed && (head.status != Head::active || !now_.workers[worker].runs())) return;
    pass.end = pass.sealed                           ? head.sealed_at
               : broken(Rule::trim_beyond_watermark) ? now_.workers[worker].process.confirmed
                                                     : anchored_slots(worker);
    if (pass.end == 0) return;
  }
  if (pass.reads == order.size()) plan_collection(next);
  step(next, "{}'s collector reads {}", letter(worker), std::array{"the WAL's end", "owners", "the map"}[read]);
}

void Steps::delete_garbage() const {
  State next = now_;
  Collector& pass = next.upkeep.collector;
  const char name = letter(pass.worker);
  for (Small slot = 0; slot < pass.end; ++slot)
    if (std::exchange(next.store.slots[pass.worker][slot], Slot::free) != Slot::free)
      return step(next, "{}'s collector deletes slot {}", name, slot);
  next.store.checkpoints &= static_cast<Small>(~pass.checkpoints);
  pass = {};
  step(next, "{}'s collector deletes any unnamed checkpoints", name);
}

void Steps::collect() const {
  const Collector& pass = now_.upkeep.collector;
  if (pass.phase == Collector::erase) return delete_garbage();
  if (pass.phase == Collector::read) {
    for (Small worker = 0; worker < bounds_.workers; ++worker)
      if (pass.reads == 0 || worker == pass.worker) read_for_collection(worker);
    return;
  }
  State next = now_;
  Head& head = next.store.heads[pass.worker];
  if (head.status == Head::lost || (!pass.sealed && head.status != Head::active)) {
    next.upkeep.collector = {};
    return step(next, "{}'s collector stops at the head", letter(pass.worker));
  }
  if (pass.end > head.trim) {
    head.trim = pass.end;
    head.trim_revision = pass.revision;
  }
  next.upkeep.collector = {
      .phase = Collector::erase, .worker = pass.worker, .end = head.trim, .checkpoints = pass.checkpoints};
  step(next, "{}'s collector sets trim {} at revision {}", letter(pass.worker), head.trim, head.trim_revision);
}

// The full checkpoint that follows a repair is an ordinary one, which a crash may prevent.
void Steps::repair() const {
  constexpr int clock_tick = 16;  // more than all revisions between two repairs
  if (now_.history.repairs == bounds_.faults) return;
  State next = now_;
  Repair& task = next.upkeep.repair;
  Group& group = next.store.group;
  if (task.phase == Repair::idle) {
    for (const Worker& worker : now_.workers) {
      if (worker.phase != Worker::serve || (!group.lost() && group.open().id == worker.entry.open().id)) continue;
      task = {broken(Rule::zombie_repairs) ? Repair::write : Repair::read_head, group, worker.entry};
      step(next, "{} finds that the open range is not its own", letter(worker.entry.open().worker));
    }
    return;
  }
  const Range own = task.adopted.open();
  const Worker& worker = now_.workers[own.worker];
  if (task.phase == Repair::read_head && now_.store.heads[own.worker].status == Head::active) {
    task.phase = Repair::read_watermark;
    return step(next, "{} finds its head Active", letter(own.worker));
  }
  if (task.phase == Repair::read_watermark && worker.phase == Worker::serve && worker.epoch == own.epoch &&
      (!now_.anchor.watermarks[own.worker].closed || broken(Rule::repair_ignores_watermark))) {
    task.phase = Repair::write;
    return step(next, "{} checks its watermark", letter(own.worker));
  }
  const bool writes = task.phase == Repair::write && (group == task.found || broken(Rule::repair_without_cas));
  if (writes) {
    // No fault justifies replacing an entry that follows the anchor with one that does not.
    if (!group.lost() && follows(now_.anchor.owners, group) && !follows(now_.anchor.owners, task.adopted))
      next.history.false_alarm = History::repair;
    group = task.adopted;
    const int clock = ++next.history.repairs * clock_tick;
    group.revision = static_cast<Small>(broken(Rule::repair_without_clock) ? task.found.revision + 1 : clock);
    if (!broken(Rule::repair_keeps_revisions))
      for (Range& range : group.ranges) range.revision = 0;
    raise_alarm(next, History::repair);
  }
  task = {};
  step(next, "{} {}", letter(own.worker), writes ? "writes back its entry" : "abandons the repair");
}

}  // namespace zef::model::anchor
