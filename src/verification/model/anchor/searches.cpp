#include "model/anchor/searches.h"

#include <ranges>
#include <utility>

#include "model/anchor/rotation.h"
#include "model/anchor/state.h"
#include "model/named_rules.h"

namespace zef::model::anchor {
namespace {

struct NamedRule {
  Rule rule;
  std::string_view name;
  std::string_view exposing_bounds;
};

constexpr NamedRule named_rules[] = {
    {Rule::as_written, "as_written", ""},
    {Rule::follows_unchecked, "follows_unchecked", "group,workers=3,changes=2"},
    {Rule::later_epoch_suffices, "later_epoch_suffices", "group,workers=3,changes=2"},
    {Rule::same_owner_suffices, "same_owner_suffices", "group,workers=3,victims=2,changes=3,checkpoints=1,collector"},
    {Rule::later_start_refused, "later_start_refused", "owners,workers=3,victims=2,changes=2,slots=0,checkpoints=1"},
    {Rule::empty_range_dropped, "empty_range_dropped", "none,workers=3,victims=2,changes=2"},
    {Rule::adoption_not_anchored, "adoption_not_anchored", "group,workers=3,changes=2"},
    {Rule::move_not_anchored, "move_not_anchored", "group,rescuers=0,changes=2,slots=2,moves"},
    {Rule::cancel_not_anchored, "cancel_not_anchored", "group,rescuers=0,changes=2,slots=2,moves"},
    {Rule::epoch_served_twice, "epoch_served_twice", "group,rescuers=0,slots=2,moves"},
    {Rule::zombie_reports_block, "zombie_reports_block", "none,workers=3,victims=2,changes=2,slots=0"},
    {Rule::seal_ignores_watermark, "seal_ignores_watermark", "rollback"},
    {Rule::watermark_left_open, "watermark_left_open", "rollback"},
    {Rule::close_without_cas, "close_without_cas", "rollback"},
    {Rule::closed_watermark_ignored, "closed_watermark_ignored", "rollback"},
    {Rule::anchor_wait_ignored, "anchor_wait_ignored", "rollback"},
    {Rule::replay_skips_holes, "replay_skips_holes", "slot"},
    {Rule::replay_skips_trimmed, "replay_skips_trimmed", "group,checkpoints=1,collector"},
    {Rule::replay_needs_trimmed, "replay_needs_trimmed", "none,workers=3,victims=2,changes=2,collector,other_shards"},
    {Rule::lost_seal_stays, "lost_seal_stays", "seal"},
    {Rule::collect_by_stale_map, "collect_by_stale_map", "group,workers=3,victims=2,changes=2,collector,repair"},
    {Rule::map_before_owners, "map_before_owners", "none,collector"},
    {Rule::head_after_map, "head_after_map", "none,workers=3,victims=2,changes=2,collector"},
    {Rule::trim_beyond_watermark, "trim_beyond_watermark", "head,slots=2,checkpoints=1,collector"},
    {Rule::zombie_repairs, "zombie_repairs", "none,slots=0,repair"},
    {Rule::confirmed_count_ignored, "confirmed_count_ignored", ""},
    {Rule::seal_unchecked, "seal_unchecked", ""},
    {Rule::head_without_watermark, "head_without_watermark", ""},
    {Rule::cut_keeps_revision, "cut_keeps_revision", ""},
    {Rule::repair_keeps_revisions, "repair_keeps_revisions", ""},
    {Rule::repair_ignores_watermark, "repair_ignores_watermark", "head,slots=0,repair"},
    {Rule::repair_without_cas, "repair_without_cas", "group,faults=2,workers=3,victims=2,changes=2,slots=0,repair"},
    {Rule::repair_without_clock, "repair_without_clock", ""},
    {Rule::foreign_watermark_accepted, "foreign_watermark_accepted", "process,rescuers=0,slots=2"},
    {Rule::watermark_without_hash, "watermark_without_hash", "process,rescuers=0,slots=2"},
    {Rule::replay_ignores_hash, "replay_ignores_hash", "process,slots=2"},
    {Rule::receiver_ignores_hash, "receiver_ignores_hash", "process,rescuers=0,changes=2,slots=4,moves"},
    {Rule::close_drops_hash, "close_drops_hash", "process,slots=2"},
    {Rule::checkpoint_not_anchored, "checkpoint_not_anchored", "process,slots=2,checkpoints=1,collector"},
    {Rule::hand_over_not_anchored, "hand_over_not_anchored", "process,rescuers=0,slots=2,moves"},
    {Rule::one_stale_object_tolerated, "one_stale_object_tolerated", "copy,slots=0"},
    {Rule::start_without_test_write, "start_without_test_write", "none,read_only"},
    {Rule::pending_write_refused, "pending_write_refused", "none,outages"},
    {Rule::only_first_object_read, "only_first_object_read", "none,ring=2"},
    {Rule::closed_in_place, "closed_in_place", "none,ring=2"},
    {Rule::next_version_overwritten, "next_version_overwritten", "none,ring=2"},
    {Rule::changed_object_replaced, "changed_object_replaced", "process,ring=2,rescuers=0"},
    {Rule::rotation_starts_anywhere, "rotation_starts_anywhere", "none,ring=2"},
    {Rule::rotation_restarts, "rotation_restarts", "watermark,ring=2,writes=5"},
};

constexpr std::string_view default_searches[] = {
    "none,changes=2,slots=2,moves,checkpoints=1,collector,repair,other_shards",
    "none,workers=3,victims=2,changes=2,slots=2,checkpoints=1,collector,repair,other_shards",
    "none,workers=3,victims=3,changes=3,slots=2,moves",
    "none,rescuers=2,slots=2,checkpoints=2,collector,duplicates",
    "rollback,slots=2,checkpoints=1,collector,repair",
    "rollback,workers=3,victims=2,changes=3,slots=2",
    "rollback,workers=3,victims=2,changes=2,collector,other_shards",
    "rollback,changes=2,slots=2,moves,repair",
    "rollback,rescuers=0,changes=2,slots=2,moves,checkpoints=1,collector,repair",
    "rollback,rescuers=2,slots=2,duplicates",
    "rollback,faults=2,changes=2,slots=2,repair",
    "group,workers=3,victims=2,changes=2,checkpoints=1,collector,repair",
    "group,rescuers=0,changes=2,slots=2,moves,checkpoints=1,collector,repair",
    "group,faults=2,workers=3,victims=2,changes=2,collector,repair",
    "head,workers=3,victims=2,changes=2,checkpoints=1,collector,repair",
    "head,slots=2,moves,checkpoints=1,collector,repair",
    "slot,slots=2,moves,checkpoints=1,collector,repair",
    "seal,slots=2,moves,checkpoints=1,collector,repair",
    "checkpoint,slots=2,moves,checkpoints=1,collector,repair",
    "watermark,slots=2,moves,checkpoints=1,collector,repair",
    "seal,rescuers=2,slots=3",
    "owners,workers=3,victims=2,changes=2,checkpoints=1,collector,repair",
    "process,slots=2,checkpoints=1,collector",
    "process,workers=3,victims=2,changes=2,slots=2",
    "process,rescuers=0,changes=2,slots=4,moves",
    "process,slots=2,moves",
    "process,slots=3,repair,starts,outages",
    "copy,workers=3,victims=2,changes=2,slots=2",
    "copy,changes=2,checkpoints=1,collector",
    "copy,rescuers=0,workers=3,changes=2,slots=2,moves",
    "none,slots=2,moves,checkpoints=1,collector,starts,outages",
    "none,workers=3,victims=3,changes=2,slots=2,outages,read_only",
    "rollback,rescuers=2,slots=2,outages",
    "none,ring=2,writes=6,rescuers=2",
    "none,ring=3,writes=7",
    "process,ring=2,writes=5",
    "watermark,ring=3,writes=7",
};

constexpr std::pair<InjectedFault, std::string_view> fault_names[] = {
    {InjectedFault::none, "none"},
    {InjectedFault::rollback, "rollback"},
    {InjectedFault::group, "group"},
    {InjectedFault::head, "head"},
    {InjectedFault::slot, "slot"},
    {InjectedFault::seal, "seal"},
    {InjectedFault::checkpoint, "checkpoint"},
    {InjectedFault::owners, "owners"},
    {InjectedFault::watermark, "watermark"},
    {InjectedFault::process, "process"},
    {InjectedFault::copy, "copy"},
};

constexpr std::pair<bool Bounds::*, std::string_view> feature_names[] = {
    {&Bounds::moves, "moves"},           {&Bounds::collector, "collector"},
    {&Bounds::repair, "repair"},         {&Bounds::other_shards, "other_shards"},
    {&Bounds::duplicates, "duplicates"}, {&Bounds::starts, "starts"},
    {&Bounds::outages, "outages"},       {&Bounds::read_only, "read_only"},
};

struct Limit {
  Small Bounds::* field;
  int min;
  int max;
};

constexpr std::pair<Limit, std::string_view> limit_names[] = {
    {{&Bounds::faults, 1, 3}, "faults="},
    {{&Bounds::workers, 1, workers_max}, "workers="},
    {{&Bounds::victims, 0, workers_max}, "victims="},
    {{&Bounds::rescuers, 0, rescuers_max}, "rescuers="},
    {{&Bounds::changes, 0, changes_max}, "changes="},
    {{&Bounds::slots, 0, slots_max}, "slots="},
    {{&Bounds::checkpoints, 0, checkpoints_max}, "checkpoints="},
    {{&Bounds::ring, 2, ring_max}, "ring="},
    {{&Bounds::writes, 1, writes_max}, "writes="},
};

bool set_bound(Bounds& bounds, std::string_view word) {
  if (const auto fault = find_rule(fault_names, word))
    return std::exchange(bounds.fault, *fault) == InjectedFault::none;
  if (const auto feature = find_rule(feature_names, word)) {
    bounds.*(*feature) = true;
    return true;
  }
  const auto limit = find_rule(limit_names, word.substr(0, word.size() - 1));
  if (!limit) return false;
  const int value = word.back() - '0';
  bounds.*limit->field = static_cast<Small>(value);
  return value >= limit->min && value <= limit->max;
}

const NamedRule& row_of(Rule rule) {
  const auto* row = std::ranges::find(named_rules, rule, &NamedRule::rule);
  ZEF_CHECK(row != std::end(named_rules));
  return *row;
}

}  // namespace

std::optional<Rule> rule_named(std::string_view name) {
  const auto* row = std::ranges::find(named_rules, name, &NamedRule::name);
  return row == std::end(named_rules) ? std::nullopt : std::optional(row->rule);
}

std::string_view name_of(Rule rule) { return row_of(rule).name; }

std::vector<Rule> all_rules() {
  std::vector<Rule> rules;
  for (const NamedRule& row : named_rules) rules.push_back(row.rule);
  return rules;
}

std::optional<Bounds> parse_bounds(std::string_view text) {
  Bounds bounds;
  for (const auto word : std::views::split(text, ','))
    if (!set_bound(bounds, {word.begin(), word.end()})) return std::nullopt;
  if (text.empty() || bounds.victims > bounds.workers) return std::nullopt;
  if ((bounds.fault == InjectedFault::process || bounds.fault == InjectedFault::copy) && bounds.faults > 1)
    return std::nullopt;
  if (bounds.ring > 0 && bounds.fault != InjectedFault::none && bounds.fault != InjectedFault::process &&
      bounds.fault != InjectedFault::watermark)
    return std::nullopt;
  if (bounds.fault == InjectedFault::copy) bounds.faults = 2;  // the return of the right store is the second
  bounds.starts = bounds.starts || bounds.fault == InjectedFault::copy || bounds.read_only;
  return bounds;
}

std::string_view exposing_bounds(Rule rule) { return row_of(rule).exposing_bounds; }

std::vector<std::string_view> searches_of(Rule rule) {
  if (const std::string_view bounds = exposing_bounds(rule); !bounds.empty()) return {bounds};
  return {std::begin(default_searches), std::end(default_searches)};
}

}  // namespace zef::model::anchor
