// A worker's writes of slots and of its watermark (A5). A zombie continues with whatever the store lets it do.
#include "model/anchor/steps.h"

namespace zef::model::anchor {

void Steps::append(Small self) const {
  const Worker& worker = now_.workers[self];
  const Small slot = worker.confirmed;
  if (now_.history.slots == bounds_.slots || now_.store.slots[self][slot] != Slot::free) return;
  State next = now_;
  next.store.slots[self][slot] = Slot::segment;
  ++next.workers[self].confirmed;
  ++next.history.slots;
  // A lost SEAL cannot be rewritten once a zombie has taken its place.
  if (bounds_.fault == Fault::seal && now_.history.faults > 0 && now_.store.heads[self].status != Head::active)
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
    handed.history.segments[self][slot] = {.epoch = worker.epoch};
    Worker& giver = handed.workers[self];
    giver.phase = Worker::leave;
    giver.slot = giver.confirmed;
    giver.entry = {};
    step(handed, "{} hands over in slot {}", letter(self), slot);
  }
  const Votes vote = bit(next.history.votes++);
  const Votes known = next.workers[self].votes |= vote;
  next.history.segments[self][slot] = {worker.epoch, vote, known};
  if (!waits_for_anchor(bounds_.fault, rule_)) next.history.released |= known;
  step(next, "{} votes in slot {}", letter(self), slot);
}

void Steps::write_wal(Small self) const {
  append(self);
  const Watermark& watermark = now_.anchor.watermarks[self];
  Votes known = 0;  // a worker also repeats the votes that it has replayed
  for (Small slot = 0; slot < now_.workers[self].confirmed; ++slot) {
    known |= now_.history.segments[self][slot].known;
    if (slot >= watermark.slots && (!watermark.closed || broken(Rule::closed_watermark_ignored))) {
      State next = now_;
      next.anchor.watermarks[self] = {.slots = static_cast<Small>(slot + 1)};
      next.history.released |= known;
      step(next, "{} raises its watermark to {}", letter(self), slot + 1);
    }
    if (bounds_.duplicates && now_.store.slots[self][slot] == Slot::free) {
      State next = now_;
      next.store.slots[self][slot] = Slot::segment;
      step(next, "a duplicate of {}'s slot {} arrives", letter(self), slot);
    }
  }
}

}  // namespace zef::model::anchor
