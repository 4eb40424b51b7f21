// Failover: a rescuer seals any victim at any time, closes its watermark, and gives its entry to an heir.
#include "model/anchor/steps.h"

namespace zef::model::anchor {

void Steps::begin_rescue(Small index, Small victim) const {
  State next = now_;
  Head& head = next.store.heads[victim];
  if (head.status == Head::sealed) {
    if (now_.history.changes == bounds_.changes) return;
    next.rescuers[index] = {.phase = Rescuer::read_map, .victim = victim, .slot = head.sealed_at};
    return step(next, "rescuer {} finds {} Sealed", index, letter(victim));
  }
  if (head.status == Head::lost && now_.anchor.watermarks[victim] == Watermark{} &&
      !broken(Rule::head_without_watermark))
    return;
  head.status = Head::sealing;
  next.rescuers[index] = {.phase = Rescuer::read_watermark, .victim = victim, .head = head};
  step(next, "rescuer {} marks or finds {} Sealing", index, letter(victim));
}

void Steps::seal(Small index) const {
  State next = now_;
  Rescuer& rescuer = next.rescuers[index];
  const Small victim = rescuer.victim;
  const Small slot = rescuer.slot;
  Watermark& watermark = next.anchor.watermarks[victim];
  auto& slots = next.store.slots[victim];
  switch (rescuer.phase) {
    case Rescuer::read_watermark:
      rescuer.watermark = watermark;
      rescuer.slot = std::max(rescuer.head.trim, broken(Rule::seal_ignores_watermark) ? Small{0} : watermark.slots);
      rescuer.phase = Rescuer::list;
      return step(next, "rescuer {} reads {}'s watermark: {}", index, letter(victim), watermark.slots);
    case Rescuer::list:
      for (Small later = slot; later <= slots_max && !broken(Rule::confirmed_count_ignored); ++later)
        if (slots[later] != Slot::free) rescuer.slot = later;
      rescuer.phase = Rescuer::put_seal;
      return step(next, "rescuer {} lists {}'s WAL and starts at slot {}", index, letter(victim), rescuer.slot);
    case Rescuer::put_seal:
      if (slots[slot] == Slot::segment) {
        ++rescuer.slot;
        rescuer.phase = Rescuer::list;
        return step(next, "rescuer {} passes {}'s slot {}", index, letter(victim), slot);
      }
      slots[slot] = Slot::seal;
      rescuer.phase = Rescuer::close;
      if (rescuer.watermark.closed || broken(Rule::watermark_left_open)) {
        rescuer.phase = Rescuer::mark_sealed;
        rescuer.watermark = {};
      }
      return step(next, "rescuer {} puts or finds a SEAL in {}'s slot {}", index, letter(victim), slot);
    case Rescuer::close:
      if (watermark != rescuer.watermark && !broken(Rule::close_without_cas)) break;
      watermark = {slot, true};
      rescuer.watermark = {};
      rescuer.phase = Rescuer::mark_sealed;
      return step(next, "rescuer {} closes {}'s watermark at {}", index, letter(victim), slot);
    default:
      if (now_.store.heads[victim] != rescuer.head) break;
      next.store.heads[victim].status = Head::sealed;
      next.store.heads[victim].sealed_at = slot;
      rescuer = {};
      return step(next, "rescuer {} marks {} Sealed at {}", index, letter(victim), slot);
  }
  rescuer = {};
  step(next, "rescuer {} loses its compare-and-set", index);
}

void Steps::reassign(Small index) const {
  State next = now_;
  Rescuer& rescuer = next.rescuers[index];
  const Rescuer& before = now_.rescuers[index];
  if (before.phase == Rescuer::read_map) {
    const Group& group = now_.store.group;
    if (group.lost() || group.open().worker != before.victim) {
      rescuer = {};
    } else {
      rescuer.epoch = group.open().epoch;
      rescuer.phase = Rescuer::read_heir;
    }
    return step(next, "rescuer {} reads the map", index);
  }
  if (before.phase == Rescuer::give) {
    rescuer = {};
    const Range closed{.worker = before.victim, .epoch = before.epoch, .to = before.slot};
    const bool given = change_owner(next, closed, before.heir, before.from);
    return step(next, "rescuer {} {} the entry to {} at epoch {}", index, given ? "gives" : "fails to give",
                letter(before.heir), before.epoch + 1);
  }
  rescuer.phase = Rescuer::give;
  for (rescuer.heir = 0; rescuer.heir < bounds_.workers; ++rescuer.heir) {
    const Head& head = now_.store.heads[rescuer.heir];
    if (rescuer.heir == before.victim || head.status != Head::active) continue;
    rescuer.from = head.trim;
    step(next, "rescuer {} reads the head of heir {}: trim {}", index, letter(rescuer.heir), head.trim);
  }
}

void Steps::rescue(Small index) const {
  const Rescuer::Phase phase = now_.rescuers[index].phase;
  if (phase == Rescuer::idle) {
    for (Small victim = 0; victim < bounds_.victims; ++victim) begin_rescue(index, victim);
  } else if (phase <= Rescuer::mark_sealed) {
    seal(index);
  } else {
    reassign(index);
  }
}

}  // namespace zef::model::anchor
