// A worker's writes of slots. A zombie continues with whatever the store lets it do.
#include "model/anchor/steps.h"

namespace zef::model::anchor {

void Steps::append(Small self) const {
  const Worker& worker = now_.workers[self];
  const Small slot = worker.process.confirmed;
  if (now_.history.slots == bounds_.slots || now_.store.slots[self][slot] != Slot::free) return;
  State next = now_;
  Process& process = next.workers[self].process;
  if (process.reverted) process.rewritten |= bit(slot);
  next.store.slots[self][slot] = process.version_of(slot);
  const Small wal = wal_of(self, process.version_of(slot));
  ++process.confirmed;
  ++next.history.slots;
  // A lost SEAL cannot be rewritten once a zombie has taken its place.
  if (bounds_.fault == InjectedFault::seal && now_.history.faults > 0 && now_.store.heads[self].status != Head::active)
    next.history.damaged = true;
  if (worker.phase != Worker::serve) {
    if (bounds_.other_shards) step(next, "{} writes slot {} for other shards", letter(self), slot);
    return;
  }
  const auto is_ready = [&](const Worker& other) {
    return other.phase == Worker::read_slot && other.range + 1 == other.entry.size &&
           other.entry.names(self, worker.epoch);
  };
  if (std::ranges::any_of(now_.workers, is_ready)) {
    State handed = next;
    handed.history.segments[wal][slot] = {.epoch = worker.epoch};
    Worker& giver = handed.workers[self];
    giver.phase = Worker::leave;
    giver.slot = giver.process.confirmed;
    giver.entry = {};
    step(handed, "{} hands over in slot {}", letter(self), slot);
  }
  const Votes vote = bit(next.history.votes++);
  const Votes known = next.workers[self].votes |= vote;
  next.history.segments[wal][slot] = {worker.epoch, vote, known};
  if (!waits_for_anchor(bounds_.fault, rule_)) next.history.released |= known;
  step(next, "{} votes in slot {}", letter(self), slot);
}

void Steps::write_wal(Small self) const {
  append(self);
  const Process& process = now_.workers[self].process;
  for (Small slot = 0; slot < process.confirmed && bounds_.duplicates; ++slot) {
    if (now_.store.slots[self][slot] != Slot::free) continue;
    State next = now_;
    next.store.slots[self][slot] = process.version_of(slot);
    step(next, "a duplicate of {}'s slot {} arrives", letter(self), slot);
  }
}

}  // namespace zef::model::anchor
