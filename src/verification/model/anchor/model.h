// The anchor model (docs/internals/anchor-model.md): its rules, its bounds and its search. One thread.
#pragma once

#include "model/epochs_search.h"

namespace zef::model::anchor {

// Each value but the first breaks one rule. The manual describes them.
enum class Rule : std::uint8_t {
  as_written,
  follows_unchecked,
  later_epoch_suffices,
  same_owner_suffices,
  later_start_refused,
  empty_range_dropped,
  adoption_not_anchored,
  move_not_anchored,
  cancel_not_anchored,
  epoch_served_twice,
  zombie_reports_block,
  seal_ignores_watermark,
  watermark_left_open,
  close_without_cas,
  closed_watermark_ignored,
  anchor_wait_ignored,
  replay_skips_holes,
  replay_skips_trimmed,
  replay_needs_trimmed,
  lost_seal_stays,
  collect_by_stale_map,
  map_before_owners,
  head_after_map,
  trim_beyond_watermark,
  zombie_repairs,
  confirmed_count_ignored,
  seal_unchecked,
  head_without_watermark,
  cut_keeps_revision,
  repair_keeps_revisions,
  repair_ignores_watermark,
  repair_without_cas,
  repair_without_clock,
};

// What the store may lose, or revert to an earlier version. A rollback reverts everything but the anchor.
enum class Fault : std::uint8_t { none, rollback, group, head, slot, seal, checkpoint, owners, watermark };

// state.h has the maxima.
struct Bounds {
  Fault fault = Fault::none;
  std::uint8_t faults = 1;  // the second may bring back what the first has replaced
  std::uint8_t workers = 2;
  std::uint8_t victims = 1;  // the first so many workers may be sealed
  std::uint8_t rescuers = 1;
  std::uint8_t changes = 1;  // of owner
  std::uint8_t slots = 1;    // in all WALs together
  std::uint8_t checkpoints = 0;
  bool moves = false;
  bool collector = false;
  bool repair = false;
  bool other_shards = false;  // workers also write slots while they do not serve the shard
  bool duplicates = false;    // a slot's PUT may arrive again at any time
};

// A `conflict` is a double vote, and a `refusal` is a false alarm. The search stops at the first of either.
using epochs::SearchResult;
SearchResult search(const Bounds& bounds, Rule rule);

}  // namespace zef::model::anchor
