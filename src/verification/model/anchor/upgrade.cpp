// The upgrade from store format 4 to 5. A command that is killed is one that takes no further step.
#include "model/anchor/steps.h"

namespace zef::model::anchor {
namespace {

void assign_ids(Group& group, History& history) {
  constexpr int ids_per_upgrade = 16;  // more than all epochs, and than the ids of all changes of owner
  const int first_id = ++history.upgrades * ids_per_upgrade;
  group.format_4 = false;
  ++group.revision;
  for (Range& range : std::span(group.ranges).first(group.size)) {
    range.id = static_cast<Small>(first_id + range.epoch);
    range.revision = group.revision;
  }
}

}  // namespace

// Before its claim, a worker needs a watermark for an entry with ids. If it started on format 5, it finishes the
// upgrade for an entry without.
bool Steps::awaits_upgrade(Small self) const {
  const Worker& worker = now_.workers[self];
  if (worker.entry.open().id != 0) return worker.process.format_4;
  return !worker.process.started_on_format_4 && now_.upkeep.upgrades[self].phase != Upgrade::done &&
         !broken(Rule::upgrade_stays_unfinished);
}

void Steps::upgrade(Small index) const {
  State next = now_;
  Upgrade& task = next.upkeep.upgrades[index];
  const std::string name = index == upgrade_command ? "the command" : std::string(1, letter(index));
  if (task.phase == Upgrade::done) return;
  if (task.phase == Upgrade::write_owners) {
    const Range open = task.group.open();
    Owners& owners = next.anchor.owners;
    if (follows(owners, task.group) && open.epoch > owners.epoch) owners = {open.worker, open.epoch, open.id};
    task = {Upgrade::done};
    return step(next, "{} anchors epoch {}, if that follows the anchor", name, open.epoch);
  }
  if (index != upgrade_command) {
    const Worker& worker = now_.workers[index];
    const bool owns = worker.phase == Worker::claim || worker.phase == Worker::serve;
    const bool lacks_id = owns && !worker.entry.lost() && worker.entry.open().id == 0;
    if (now_.store.format_4 || !lacks_id || broken(Rule::upgrade_stays_unfinished)) return;
  } else if (task.phase == Upgrade::idle) {
    next.store.format_4 = false;
    task.phase = Upgrade::write_group;
    return step(next, "the command raises the format");
  }
  Group& group = next.store.group;
  if (group.format_4) assign_ids(group, next.history);
  task = {group.lost() ? Upgrade::done : Upgrade::write_owners, group};
  step(next, "{} {} the group", name, now_.store.group.format_4 ? "upgrades" : "reads");
}

// A worker that sees an entry with ids upgrades its head, which obliges a sealer to close its watermark.
void Steps::start_watermark(Small self) const {
  const Group& group = now_.store.group;
  const Group& entry = now_.workers[self].entry;
  const bool sees_ids = (!group.lost() && !group.format_4) || (!entry.lost() && entry.open().id != 0);
  if (!now_.workers[self].process.format_4 || !sees_ids || now_.store.heads[self].status != Head::active) return;
  State next = now_;
  next.store.heads[self].format_4 = next.workers[self].process.format_4 = false;
  step(next, "{} upgrades its head and starts its watermark", letter(self));
}

}  // namespace zef::model::anchor
