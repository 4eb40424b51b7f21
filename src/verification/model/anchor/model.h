// The anchor model (docs/internals/testing.md#the-anchor-model): its rules, its bounds and its search. One thread.
//
// "No false alarm" also holds after a fault of `owners` or a watermark, and after the loss of a SEAL if no zombie
// writes. Under any fault, no repair replaces an entry that follows the anchor with one that does not.
//
// The sender of an ambiguous write waits for its outcome. A move may instead abandon the response, and adopt the entry
// from the map.
#pragma once

#include "model/epochs_search.h"

namespace zef::model::anchor {

// Each value but the first breaks one rule. Those without exposing_bounds() (searches.h) violate neither property
// within the bounds of `make model`. Of these, confirmed_count_ignored and seal_unchecked affect only unanchored votes.
enum class Rule : std::uint8_t {
  as_written,
  follows_unchecked,         // a new owner does not compare its entry with `owners`
  later_epoch_suffices,      // any entry at or above the anchored epoch passes
  same_owner_suffices,       // range ids are not compared
  later_start_refused,       // a lineage that starts after the anchored epoch fails
  empty_range_dropped,       // a lineage drops empty ranges
  adoption_not_anchored,     // the new owner after a failover does not raise `owners`
  move_not_anchored,         // a receiver does not raise `owners`
  cancel_not_anchored,       // a cancelled move does not raise `owners`
  epoch_served_twice,        // a worker adopts an epoch that it has served
  zombie_reports_block,      // a worker reports a block without reading its head
  seal_ignores_watermark,    // the SEAL may lie below the watermark
  watermark_left_open,       // a sealer does not close the watermark
  close_without_cas,         // a sealer overwrites a changed watermark
  closed_watermark_ignored,  // a zombie raises its closed watermark
  anchor_wait_ignored,       // a vote is released before it is anchored
  replay_skips_holes,        // replay passes a missing slot
  replay_skips_trimmed,      // replay always skips slots below `trim`
  replay_needs_trimmed,      // replay never skips slots below `trim`
  lost_seal_stays,           // a lost SEAL is not rewritten
  collect_by_stale_map,      // the collector does not compare the map with `owners`
  map_before_owners,         // the collector reads `owners` last
  head_after_map,            // the collector determines the WAL's end last
  trim_beyond_watermark,     // a worker trims unanchored slots
  zombie_repairs,            // a repair checks neither head nor watermark
  confirmed_count_ignored,   // a sealer ignores the segments beyond a hole
  seal_unchecked,            // replay accepts a range without its SEAL
  head_without_watermark,    // a lost head is replaced although no watermark exists
  cut_keeps_revision,        // a checkpoint keeps the range's revision
  repair_keeps_revisions,    // a repair keeps the ranges' revisions
  repair_ignores_watermark,  // a repair checks only the head
  repair_without_cas,        // a repair overwrites a changed group
  repair_without_clock,      // a repair increments the group's revision instead of raising it to the clock
  // Reverted processes
  foreign_watermark_accepted,  // a worker accepts a watermark beyond its own last write
  watermark_without_hash,      // a watermark holds only the number of slots
  replay_ignores_hash,         // replay does not compare the stored slot with the watermark
  receiver_ignores_hash,       // nor does the receiver of a move
  close_drops_hash,            // a closed watermark has no hash
  checkpoint_not_anchored,     // a checkpoint is published before its slots are anchored
  hand_over_not_anchored,      // a receiver learns of a hand-over before the giver has anchored it
  // Start-up and outages of the anchor
  one_stale_object_tolerated,  // a process starts if only one object is stale, and its own shards are current
  start_without_test_write,    // a starting process does not test a write to the anchor
  pending_write_refused,       // a worker does not recognise its ambiguous write in the watermark
  // A rotating watermark (rotation.h)
  only_first_object_read,    // a reader ignores the other objects
  closed_in_place,           // a sealer replaces the highest version instead of writing the next
  next_version_overwritten,  // a sealer writes the next version without a compare-and-set
  changed_object_replaced,   // after a lost compare-and-set, the worker only renews that object's tag
  rotation_starts_anywhere,  // the first version does not go to object 0
  rotation_restarts,         // after the loss of object 0, the worker starts again with the first version
};

// What the store may lose, or revert to an earlier version. A rollback reverts everything but the anchor.
enum class InjectedFault : std::uint8_t {
  none,
  rollback,
  group,
  head,
  slot,
  seal,
  checkpoint,
  owners,
  watermark,
  process,  // a rollback that also reverts one worker's memory
  copy,     // all processes stop and start on a backup; later they stop again, and the right store returns
};

// The words of `--anchor`: a fault, then NAME=N for a number and NAME for a switch. state.h has the maxima. The first
// worker serves the shard initially. Each worker's next vote is checked too, beyond `slots`.
struct Bounds {
  InjectedFault fault = InjectedFault::none;
  std::uint8_t faults = 1;  // the second may bring back what the first has replaced
  std::uint8_t workers = 2;
  std::uint8_t victims = 1;  // the first so many workers may be sealed
  std::uint8_t rescuers = 1;
  std::uint8_t changes = 1;  // of owner
  std::uint8_t slots = 1;    // in all WALs together
  std::uint8_t checkpoints = 0;
  std::uint8_t ring = 0;    // not 0: search only a watermark that rotates through so many objects (rotation.h)
  std::uint8_t writes = 3;  // of that watermark by its worker
  bool moves = false;
  bool collector = false;
  bool repair = false;
  bool other_shards = false;  // workers also write slots while they do not serve the shard
  bool duplicates = false;    // a slot's PUT may arrive again at any time
  bool starts = false;        // workers but the first must pass start-up before they work or seal; `copy` implies it
  bool outages = false;       // any request to the anchor may fail, and a failed write may have taken effect
  bool read_only = false;     // the second worker can never write the anchor; implies `starts`
};

// A `conflict` is a double vote, and a `refusal` is a false alarm. The search stops at the first of either.
using epochs::SearchResult;
SearchResult search(const Bounds& bounds, Rule rule);

}  // namespace zef::model::anchor
