// How a worker comes to serve the shard: replay (A3), planned and cancelled moves, and the claim in the anchor (A4).
#include <utility>

#include "model/anchor/steps.h"

namespace zef::model::anchor {
namespace {

void drop_shard(Worker& worker, Worker::Phase phase = Worker::idle) {
  worker = {.phase = phase, .process = worker.process, .epoch = worker.epoch};
}

// A receiver just declines the move.
void fail_adoption(Worker& worker) { drop_shard(worker, worker.receiving ? Worker::idle : Worker::check); }

// Continues the replay with the first range from `index` on that has slots. Only a receiver reads the open range.
void seek_range(Worker& worker, int index) {
  const Group& entry = worker.entry;
  worker.slot = 0;
  worker.previous = Slot::free;
  worker.vouched = false;
  worker.phase = Worker::read_head;
  for (worker.range = static_cast<Small>(index); worker.range + 1 < entry.size; ++worker.range)
    if (entry.ranges[worker.range].from < entry.ranges[worker.range].to) return;
  if (!worker.receiving) worker.phase = Worker::claim;
}

}  // namespace

bool Steps::follows(const Owners& owners, const Group& entry) const {
  if (owners.epoch == 0) return true;
  if (broken(Rule::later_epoch_suffices) && entry.open().epoch >= owners.epoch) return true;
  // Only a checkpoint shortens a lineage.
  if (entry.ranges[0].epoch > owners.epoch) return !broken(Rule::later_start_refused);
  return std::ranges::any_of(entry.lineage(), [&](const Range& range) {
    return range.epoch == owners.epoch && range.worker == owners.worker &&
           (range.id == owners.id || broken(Rule::same_owner_suffices));
  });
}

// `closed` has the expected owner and epoch, and the end of their range. The anchor is not checked.
bool Steps::change_owner(State& next, Range closed, Small recipient, Small from) const {
  Group& group = next.store.group;
  if (next.history.changes == bounds_.changes || !group.names(closed.worker, closed.epoch)) return false;
  Range& last = group.ranges[group.size - 1U];
  last.to = std::max(last.from, closed.to);
  if (last.to == last.from && broken(Rule::empty_range_dropped)) --group.size;
  const auto id = static_cast<Small>(++next.history.changes + 1);
  group.ranges[group.size++] = {recipient, ++closed.epoch, id, ++group.revision, from};
  return true;
}

void Steps::read_entry(Small self) const {
  const Group& group = now_.store.group;
  if (group.lost()) return;
  const Range& open = group.open();
  const Worker& owner = now_.workers[open.worker];
  const bool receiving = open.worker != self;
  const bool offered = bounds_.moves && now_.history.changes < bounds_.changes && now_.history.slots < bounds_.slots &&
                       owner.phase == Worker::serve && owner.epoch == open.epoch;
  if (receiving ? !offered : open.epoch <= owner.epoch && !broken(Rule::epoch_served_twice)) return;
  State next = now_;
  Worker& worker = next.workers[self];
  worker.entry = group;
  worker.entry.revision = 0;
  worker.receiving = receiving;
  worker.phase = Worker::load;
  if (group.checkpoint == 0) seek_range(worker, 0);
  step(next, "{} reads the entry of epoch {} to {} the shard", letter(self), open.epoch,
       receiving ? "receive" : "adopt");
}

bool Steps::has_foreign_slot(Small worker) const {
  const Watermark& watermark = now_.anchor.watermarks[worker];
  if (watermark.hashed == 0) return false;
  const Slot stored = now_.store.slots[worker][watermark.hashed - 1U];
  return is_segment(stored) && stored != watermark.hash;
}

void Steps::replay(Small self) const {
  State next = now_;
  Worker& worker = next.workers[self];
  const Range range = worker.entry.ranges[worker.range];
  if (worker.phase == Worker::load) {
    const Small number = worker.entry.checkpoint;
    const bool exists = (now_.store.checkpoints & bit(number)) != 0;
    worker.votes = now_.history.saved[number].votes;
    seek_range(worker, 0);
    if (!exists) fail_adoption(worker);
    return step(next, "{} {} checkpoint {}", letter(self), exists ? "loads" : "misses", number);
  }
  if (worker.phase == Worker::read_head) {
    const Head& head = now_.store.heads[range.worker];
    const bool closed = worker.range + 1 < worker.entry.size;
    const bool may_skip = broken(Rule::replay_skips_trimmed) ||
                          (range.revision > head.trim_revision && !broken(Rule::replay_needs_trimmed));
    worker.slot = std::max(range.from, head.trim);
    worker.vouched = closed && head.status == Head::sealed && head.sealed_at == range.to;
    worker.phase = closed && worker.slot == range.to ? Worker::read_seal : Worker::read_slot;
    if (closed && worker.slot > range.to) seek_range(worker, worker.range + 1);
    if (range.from < head.trim && !may_skip) fail_adoption(worker);
    return step(next, "{} reads {}'s head: trim {}", letter(self), letter(range.worker), head.trim);
  }
  Slot& end = next.store.slots[range.worker][range.to];
  if (end == Slot::free && worker.vouched && !broken(Rule::lost_seal_stays)) end = Slot::seal;
  seek_range(worker, worker.range + 1);
  if (end != Slot::seal && !broken(Rule::seal_unchecked)) fail_adoption(worker);
  step(next, "{} {} {}'s SEAL", letter(self), end == Slot::seal ? "finds or rewrites" : "misses", letter(range.worker));
}

void Steps::replay_slot(Small self) const {
  State next = now_;
  Worker& worker = next.workers[self];
  const Range range = worker.entry.ranges[worker.range];
  const bool closed = worker.range + 1 < worker.entry.size;
  const Small slot = worker.slot++;
  const Slot version = now_.store.slots[range.worker][slot];
  // The version of an earlier slot in the WAL that has this `later` version, by the chain of hashes.
  const auto version_before = [&](Slot later, int earlier) {
    return later == Slot::rewritten ? now_.workers[range.worker].process.version_of(earlier) : Slot::segment;
  };
  const Slot previous = std::exchange(worker.previous, version);
  const bool exists = is_segment(version) && (previous == Slot::free || previous == version_before(version, slot - 1));
  const Segment segment = exists ? now_.history.segments[wal_of(range.worker, version)][slot] : Segment{};
  const bool handed_over = segment.epoch == range.epoch && segment.vote == 0;
  // The giver announces its hand-over once that is anchored, and the message may outlive a revert. Only a reverted
  // process needs this rule.
  const Watermark& watermark = now_.anchor.watermarks[range.worker];
  if (handed_over && !closed && bounds_.fault == InjectedFault::process && watermark.hashed <= slot &&
      !broken(Rule::hand_over_not_anchored))
    return;
  if (segment.epoch == range.epoch) worker.votes |= segment.vote;
  const bool is_foreign = handed_over && !closed && watermark.hashed > slot &&
                          version != version_before(watermark.hash, slot) && !broken(Rule::receiver_ignores_hash);
  if (is_foreign || (!exists && !(closed && broken(Rule::replay_skips_holes)))) {
    fail_adoption(worker);
  } else if (handed_over && closed) {
    seek_range(worker, worker.range + 1);
  } else if (handed_over) {
    worker.phase = Worker::take;
    worker.from = worker.process.confirmed;
  } else if (closed && worker.slot == range.to) {
    worker.phase = Worker::read_seal;
  }
  step(next, "{} {} {}'s slot {}", letter(self), exists ? "replays" : "misses", letter(range.worker), slot);
}

// The receiver of a move takes the entry, or the giver takes it back. Either keeps the state that it has in memory.
void Steps::take(Small self) const {
  State next = now_;
  Worker& worker = next.workers[self];
  Range closed = worker.receiving ? worker.entry.open() : Range{.worker = self, .epoch = worker.epoch};
  closed.to = worker.slot;
  if (!change_owner(next, closed, self, worker.receiving ? worker.from : worker.slot)) {
    drop_shard(worker);
    return step(next, "{} forgets the move", letter(self));
  }
  worker.entry = next.store.group;
  worker.entry.revision = 0;
  worker.phase = Worker::claim;
  step(next, "{} {} the move at epoch {}", letter(self), worker.receiving ? "completes" : "cancels", closed.epoch + 1);
  drop_shard(worker);
  step(next, "{} takes the entry at epoch {}, but gets no response", letter(self), closed.epoch + 1);
}

void Steps::claim(Small self) const {
  State next = now_;
  Worker& worker = next.workers[self];
  const Range open = worker.entry.open();
  if (!follows(now_.anchor.owners, worker.entry) && !broken(Rule::follows_unchecked)) {
    fail_adoption(worker);
    return step(next, "{} finds that its entry does not follow the anchor", letter(self));
  }
  const auto differs = [&](const Range& range) { return has_foreign_slot(range.worker); };
  if (!worker.receiving && worker.slot == 0 && !broken(Rule::replay_ignores_hash) &&
      std::ranges::any_of(worker.entry.lineage().first(worker.entry.size - 1U), differs)) {
    fail_adoption(worker);
    return step(next, "{} finds that a WAL differs from its watermark", letter(self));
  }
  const Rule omission = worker.receiving  ? Rule::move_not_anchored
                        : worker.slot > 0 ? Rule::cancel_not_anchored
                                          : Rule::adoption_not_anchored;
  if (open.epoch > now_.anchor.owners.epoch && !broken(omission)) {
    next.anchor.owners = {self, open.epoch, open.id};
    if (bounds_.outages) step(next, "{} claims epoch {}, but gets no response", letter(self), open.epoch);
  }
  worker = {Worker::serve, worker.process, open.epoch, worker.votes, bounds_.repair ? worker.entry : Group{}};
  step(next, "{} claims epoch {} and serves", letter(self), open.epoch);
}

void Steps::own_shard(Small self) const {
  switch (now_.workers[self].phase) {
    case Worker::idle: return read_entry(self);
    case Worker::load:
    case Worker::read_head:
    case Worker::read_seal: return replay(self);
    case Worker::read_slot: return replay_slot(self);
    case Worker::take:
    case Worker::leave: return take(self);
    case Worker::claim: return claim(self);
    case Worker::serve:
    case Worker::absent:
    case Worker::stopped: return;
    case Worker::check: break;
  }
  State next = now_;
  drop_shard(next.workers[self]);
  const bool reports = now_.store.heads[self].status == Head::active || broken(Rule::zombie_reports_block);
  if (reports) raise_alarm(next, History::blocked);
  step(next, "{} reads its head and {}", letter(self), reports ? "blocks the shard" : "is fenced");
}

}  // namespace zef::model::anchor
