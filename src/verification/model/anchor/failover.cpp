// Failover: any victim may be sealed at any time; its watermark is closed and its entry reassigned.
#include "model/anchor/steps.h"

namespace zef::model::anchor {

void Steps::begin_failover(Small index, Small victim) const {
  // With `starts`, a rescuer is part of another worker.
  const auto can_seal = [&](const Worker& worker) { return worker.runs() && &worker != &now_.workers[victim]; };
  if (bounds_.starts && (now_.workers[victim].phase == Worker::absent || std::ranges::none_of(now_.workers, can_seal)))
    return;
  State next = now_;
  Head& head = next.store.heads[victim];
  if (head.status == Head::sealed) {
    if (now_.history.changes == bounds_.changes) return;
    next.rescuers[index] = {.phase = NewOwner::read_map, .victim = victim, .slot = head.sealed_at};
    return step(next, "rescuer {} finds {} Sealed", index, letter(victim));
  }
  if (head.status == Head::lost && now_.anchor.watermarks[victim] == Watermark{} &&
      !broken(Rule::head_without_watermark))
    return;
  if (bounds_.read_only && can_seal(now_.workers[1]) && head.status == Head::active && now_.workers[victim].runs())
    next.history.false_alarm = History::needless_seal;
  head.status = Head::sealing;
  next.rescuers[index] = {.phase = NewOwner::read_watermark, .victim = victim, .head = head};
  step(next, "rescuer {} marks or finds {} Sealing", index, letter(victim));
}

void Steps::seal(Small index) const {
  State next = now_;
  NewOwner& new_owner = next.rescuers[index];
  const Small victim = new_owner.victim;
  const Small slot = new_owner.slot;
  Watermark& watermark = next.anchor.watermarks[victim];
  auto& slots = next.store.slots[victim];
  switch (new_owner.phase) {
    case NewOwner::read_watermark:
      new_owner.watermark = watermark;
      new_owner.slot = std::max(new_owner.head.trim, broken(Rule::seal_ignores_watermark) ? Small{0} : watermark.slots);
      new_owner.phase = NewOwner::list;
      return step(next, "rescuer {} reads {}'s watermark: {}", index, letter(victim), watermark.slots);
    case NewOwner::list:
      for (Small later = slot; later <= slots_max && !broken(Rule::confirmed_count_ignored); ++later)
        if (slots[later] != Slot::free) new_owner.slot = later;
      new_owner.phase = NewOwner::put_seal;
      return step(next, "rescuer {} lists {}'s WAL and starts at slot {}", index, letter(victim), new_owner.slot);
    case NewOwner::put_seal:
      if (is_segment(slots[slot])) {
        ++new_owner.slot;
        new_owner.phase = NewOwner::list;
        return step(next, "rescuer {} passes {}'s slot {}", index, letter(victim), slot);
      }
      slots[slot] = Slot::seal;
      new_owner.phase = NewOwner::close;
      if (new_owner.watermark.closed || broken(Rule::watermark_left_open)) {
        new_owner.phase = NewOwner::mark_sealed;
        new_owner.watermark = {};
      }
      return step(next, "rescuer {} puts or finds a SEAL in {}'s slot {}", index, letter(victim), slot);
    case NewOwner::close:
      if (watermark != new_owner.watermark && !broken(Rule::close_without_cas)) break;
      watermark = broken(Rule::close_drops_hash) ? Watermark{} : new_owner.watermark;
      watermark.slots = slot;
      watermark.closed = true;
      new_owner.watermark = {};
      new_owner.phase = NewOwner::mark_sealed;
      return step(next, "rescuer {} closes {}'s watermark at {}", index, letter(victim), slot);
    default:
      if (now_.store.heads[victim] != new_owner.head) break;
      next.store.heads[victim].status = Head::sealed;
      next.store.heads[victim].sealed_at = slot;
      new_owner = {};
      return step(next, "rescuer {} marks {} Sealed at {}", index, letter(victim), slot);
  }
  new_owner = {};
  step(next, "rescuer {} loses its compare-and-set", index);
}

void Steps::reassign(Small index) const {
  State next = now_;
  NewOwner& new_owner = next.rescuers[index];
  const NewOwner& before = now_.rescuers[index];
  if (before.phase == NewOwner::read_map) {
    const Group& group = now_.store.group;
    if (group.lost() || group.open().worker != before.victim) {
      new_owner = {};
    } else {
      new_owner.epoch = group.open().epoch;
      new_owner.phase = NewOwner::read_recipient;
    }
    return step(next, "rescuer {} reads the map", index);
  }
  if (before.phase == NewOwner::give) {
    new_owner = {};
    const Range closed{.worker = before.victim, .epoch = before.epoch, .to = before.slot};
    const bool given = change_owner(next, closed, before.recipient, before.from);
    return step(next, "rescuer {} {} the entry to {} at epoch {}", index, given ? "gives" : "fails to give",
                letter(before.recipient), before.epoch + 1);
  }
  new_owner.phase = NewOwner::give;
  for (new_owner.recipient = 0; new_owner.recipient < bounds_.workers; ++new_owner.recipient) {
    const Head& head = now_.store.heads[new_owner.recipient];
    if (new_owner.recipient == before.victim || head.status != Head::active ||
        now_.workers[new_owner.recipient].phase == Worker::absent)
      continue;
    new_owner.from = head.trim;
    step(next, "rescuer {} reads the head of heir {}: trim {}", index, letter(new_owner.recipient), head.trim);
  }
}

void Steps::fail_over(Small index) const {
  const NewOwner::Phase phase = now_.rescuers[index].phase;
  if (phase == NewOwner::idle) {
    for (Small victim = 0; victim < bounds_.victims; ++victim) begin_failover(index, victim);
  } else if (phase <= NewOwner::mark_sealed) {
    seal(index);
  } else {
    reassign(index);
  }
  // Giving up at mark_sealed is a failed request that has closed the watermark.
  if (bounds_.outages &&
      (phase == NewOwner::read_watermark || phase == NewOwner::close || phase == NewOwner::mark_sealed)) {
    State next = now_;
    next.rescuers[index] = {};
    step(next, "rescuer {} gets no response from the anchor, and gives up", index);
  }
}

}  // namespace zef::model::anchor
