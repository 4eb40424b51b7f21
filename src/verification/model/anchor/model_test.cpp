#include <gtest/gtest.h>

#include "model/anchor/searches.h"

namespace zef::model::anchor {
namespace {

SearchResult searched(std::string_view bounds, Rule rule) { return search(parse_bounds(bounds).value(), rule); }

TEST(AnchorModel, rules_as_written_allow_no_double_vote_and_no_false_alarm) {
  for (const char* bounds : {"none,moves,checkpoints=1,collector,repair", "rollback,repair", "group,moves,repair",
                             "head,repair", "slot", "seal", "checkpoint,checkpoints=1", "owners", "watermark",
                             "process,slots=2", "process,rescuers=0,slots=2,moves", "copy", "none,outages,read_only",
                             "none,ring=2,rescuers=2", "process,ring=2", "watermark,ring=2,writes=5"}) {
    const SearchResult result = searched(bounds, Rule::as_written);
    EXPECT_FALSE(result.conflict) << bounds << ": " << result.conflict->text;
    EXPECT_FALSE(result.refusal) << bounds << ": " << result.refusal->text;
  }
}

TEST(AnchorModel, each_broken_rule_has_a_counterexample_to_the_property_that_it_protects) {
  constexpr Rule false_alarms[] = {Rule::later_start_refused,      Rule::empty_range_dropped,
                                   Rule::zombie_reports_block,     Rule::replay_needs_trimmed,
                                   Rule::lost_seal_stays,          Rule::map_before_owners,
                                   Rule::zombie_repairs,           Rule::repair_ignores_watermark,
                                   Rule::repair_without_cas,       Rule::one_stale_object_tolerated,
                                   Rule::start_without_test_write, Rule::pending_write_refused};
  for (const Rule rule : all_rules()) {
    if (exposing_bounds(rule).empty()) continue;
    const SearchResult result = searched(exposing_bounds(rule), rule);
    EXPECT_TRUE(std::ranges::count(false_alarms, rule) > 0 ? result.refusal : result.conflict) << name_of(rule);
  }
}

TEST(AnchorModel, a_counterexample_lists_its_steps) {
  const SearchResult result = searched("slot", Rule::replay_skips_holes);
  ASSERT_TRUE(result.conflict);
  for (const char* step : {"1. A votes in slot 0", "the store loses A's slot 0", "B claims epoch 2"})
    EXPECT_TRUE(result.conflict->text.contains(step)) << result.conflict->text;
}

TEST(AnchorModel, rejects_unknown_words_and_bounds_out_of_range) {
  for (const char* text : {"", ",", "flood", "slots", "slots=", "slots=5", "slots=11", "victims=3", "head,slot",
                           "process,faults=2", "ring=1", "slot,ring=2"})
    EXPECT_FALSE(parse_bounds(text)) << text;
  for (const auto text : searches_of(Rule::as_written)) EXPECT_TRUE(parse_bounds(text)) << text;
  for (const Rule rule : all_rules()) EXPECT_EQ(rule_named(name_of(rule)), rule);
}

}  // namespace
}  // namespace zef::model::anchor
