// A worker's writes of its watermark (A5), which release the votes that wait for the anchor.
#include "model/anchor/steps.h"

namespace zef::model::anchor {

// Unless a write can be ambiguous or a worker reverted, the watermark itself shows the worker's last write.
bool Steps::tracks_writes() const { return bounds_.fault == InjectedFault::process || bounds_.outages; }

Small Steps::anchored_slots(Small self) const {
  return tracks_writes() ? now_.workers[self].process.anchored : now_.anchor.watermarks[self].slots;
}

Watermark Steps::watermark_of(Small self, Small slots) const {
  if (broken(Rule::watermark_without_hash)) return {.slots = slots};
  return {.slots = slots, .hashed = slots, .hash = now_.workers[self].process.version_of(slots - 1)};
}

// The compare-and-set, and the read that follows if it fails. A watermark that has lost slots is written again.
void Steps::raise_watermark(Small self, Small slots) const {
  const Watermark& stored = now_.anchor.watermarks[self];
  const Watermark sent = watermark_of(self, slots);
  const bool beyond = stored.slots > anchored_slots(self);
  const bool own = stored == sent && !broken(Rule::pending_write_refused);
  State next = now_;
  Process& process = next.workers[self].process;
  if (beyond && !own && !stored.closed && !broken(Rule::foreign_watermark_accepted)) {
    raise_alarm(next, History::fenced);
    return step(next, "{} finds {} slots in its watermark, and is fenced", letter(self), stored.slots);
  }
  if (stored.slots < slots || stored.closed) {
    next.anchor.watermarks[self] = sent;
    process.pending = slots;
    if (bounds_.outages) step(next, "{} raises its watermark to {}, but gets no response", letter(self), slots);
  }
  process.pending = 0;
  if (tracks_writes()) process.anchored = slots;
  for (Small slot = 0; slot < slots; ++slot)  // a worker also repeats the votes that it has replayed
    next.history.released |= now_.history.segments[wal_of(self, process.version_of(slot))][slot].known;
  step(next, "{} {} {}", letter(self), beyond ? "takes its watermark as raised to" : "raises its watermark to", slots);
}

// A pending write is repeated unchanged until its outcome is known.
void Steps::write_watermark(Small self) const {
  const Process& process = now_.workers[self].process;
  if (now_.anchor.watermarks[self].closed && !broken(Rule::closed_watermark_ignored)) return;
  if (process.pending > 0) return raise_watermark(self, process.pending);
  for (Small slots = anchored_slots(self); slots < process.confirmed;) raise_watermark(self, ++slots);
}

}  // namespace zef::model::anchor
