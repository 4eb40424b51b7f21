// Start-up (A7): a process compares the store with an external anchor, and tests a write, before it changes anything.
// One that exits has written nothing, and may start again.
#include "model/anchor/steps.h"

namespace zef::model::anchor {

// A1: the anchor is read first, and the map last.
void Steps::check_store(Small self) const {
  State next = now_;
  Start& start = next.upkeep.start;
  const Store& store = now_.store;
  if (start.phase == Start::read_anchor) {
    if (store.group.lost()) return;
    const Small owner = store.group.open().worker;
    start = {Start::read_slots, owner, now_.anchor.owners};
    if (store.heads[owner].status != Head::sealed) start.watermark = now_.anchor.watermarks[owner];
    return step(next, "the starting {} reads the anchor", letter(self));
  }
  const Watermark& watermark = start.watermark;
  bool stale = false;
  if (start.phase == Start::read_slots) {
    const auto& slots = store.slots[start.owner];
    const Slot hashed = watermark.hashed > 0 ? slots[watermark.hashed - 1U] : Slot::free;
    stale = (hashed != Slot::free && hashed != watermark.hash) ||
            (now_.anchor.neighbour_slot && !store.neighbour_slot && !broken(Rule::one_stale_object_tolerated));
    start.slot_missing = watermark.slots > 0 && slots[watermark.slots - 1U] == Slot::free;
    start.phase = Start::read_map;
  } else {
    stale = store.group.lost() || !follows(start.owners, store.group) ||
            (start.slot_missing && needs_slot(store, start.owner, watermark.slots - 1));
    start = {Start::test_write};
  }
  if (stale) {
    start = {};
    raise_alarm(next, History::start);
  }
  step(next, "the starting {} reads {}{}", letter(self),
       now_.upkeep.start.phase == Start::read_slots ? "the last anchored slots" : "the map",
       stale ? ", and refuses the store" : "");
}

void Steps::start() const {
  const auto* absent = std::ranges::find(now_.workers, Worker::absent, &Worker::phase);
  const auto self = static_cast<Small>(absent - now_.workers.begin());
  if (self >= bounds_.workers) return;
  const Start::Phase phase = now_.upkeep.start.phase;
  if (phase < Start::test_write) return check_store(self);
  State next = now_;
  next.upkeep.start = {};
  if (phase == Start::test_write && !broken(Rule::start_without_test_write)) {
    if (bounds_.read_only && self == 1) {
      next.workers[self].phase = Worker::stopped;
      return step(next, "the starting {} cannot write the anchor, and exits", letter(self));
    }
    next.upkeep.start.phase = Start::put_head;
    return step(next, "the starting {} tests a write to the anchor", letter(self));
  }
  next.workers[self] = {};
  step(next, "{} starts", letter(self));
}

}  // namespace zef::model::anchor
