#include "model/epochs_searches.h"

#include <gtest/gtest.h>

namespace zef::model::epochs {
namespace {

std::uint64_t states_where_all_holds(const Search& search, Rule rule = Rule::as_written) {
  const auto result = run(search, rule);
  if (!result) return 0;
  EXPECT_FALSE(result->conflict) << result->conflict->text;
  EXPECT_FALSE(result->refusal) << result->refusal->text;
  return result->states;
}

// If these counts change, the model has changed.
TEST(EpochsAsWritten, never_certify_two_requests_for_a_number_nor_refuse_a_certified_one) {
  EXPECT_EQ(states_where_all_holds({.committees = "012,012"}), 959'474U);
  EXPECT_EQ(states_where_all_holds({.committees = "012,345", .numbers = 1, .requests = 3}), 145'023U);
  EXPECT_EQ(states_where_all_holds({.subject = Subject::child, .committees = "012,012", .numbers = 1, .steps_max = 10}),
            22'727U);
}
TEST(EpochsAsWritten, hold_for_any_number_of_epochs) {
  const auto result = run({.committees = "any", .requests = 3}, Rule::as_written);
  ASSERT_TRUE(result);
  EXPECT_TRUE(result->holds());
  EXPECT_EQ(result->states, 572'995U);
  EXPECT_EQ(result->legacies, 79U);
}
TEST(EpochsAsWritten, skip_no_lock_whose_instance_is_confirmed) {
  EXPECT_EQ(states_where_all_holds({.subject = Subject::locked, .committees = "012,012", .numbers = 1}), 32'834U);
}
TEST(EpochsAsWritten, leave_an_honest_owner_a_way_to_its_next_certificate) {
  EXPECT_EQ(states_where_all_holds({.subject = Subject::owner, .committees = "012,012"}), 44'429U);
  EXPECT_EQ(states_where_all_holds({.subject = Subject::owner, .committees = "012,012,012", .numbers = 1}), 101'498U);
}
TEST(EpochsAsWritten, decide_once_and_refuse_no_leader) {
  EXPECT_EQ(states_where_all_holds(search_of(Subject::next_epoch)), 288'260U);
}

Search bounds_with(const char* kinds, const char* old_bounds = "") {
  return {.subject = Subject::bounds, .committees = "012,012", .signed_kinds = kinds, .old_bounds = old_bounds};
}
Search history_with(const char* committees) { return {.subject = Subject::history, .committees = committees}; }

TEST(EpochsAsWritten, narrow_bounds_safely_and_free_accounts_from_lies_and_single_votes) {
  EXPECT_EQ(states_where_all_holds(bounds_with("valid,valid,valid")), 22'204U);
  EXPECT_EQ(states_where_all_holds(bounds_with("valid,unfunded,unfunded")), 1'582U);
  EXPECT_EQ(states_where_all_holds(bounds_with("valid,invalid,later")), 1'466U);
  EXPECT_EQ(states_where_all_holds(bounds_with("valid,valid,invalid", "0")), 94'998U);
  EXPECT_EQ(
      states_where_all_holds({.subject = Subject::locked, .committees = "012,234", .numbers = 1, .narrowing = true}),
      336'434U);
}
TEST(EpochsAsWritten, neither_certify_nor_execute_an_unfunded_request) {
  EXPECT_EQ(states_where_all_holds(bounds_with("credited,lock")), 1'883U);
  EXPECT_EQ(states_where_all_holds(search_of(Subject::leaked_bounds)), 90'124U);
}
TEST(EpochsAsWritten, limit_late_requests_and_let_honest_children_finish) {
  EXPECT_EQ(states_where_all_holds({.subject = Subject::lineage, .committees = "012,012", .numbers = 3}), 175'962U);
}
TEST(EpochsAsWritten, neither_execute_nor_acknowledge_what_retired_keys_forge) {
  EXPECT_EQ(states_where_all_holds(history_with("012,234,456")), 56'649U);
}
TEST(EpochsAsWritten, keep_group_orders_safe_and_drop_invented_ones) {
  EXPECT_EQ(states_where_all_holds(bounds_with("approved,approved")), 3'975U);
  EXPECT_EQ(states_where_all_holds(
                {.subject = Subject::bounds, .committees = "012,234", .signed_kinds = "approved,approved,invented"}),
            29'196U);
}

void expect_conflict_in(const Search& search, const std::string& what) {
  const auto result = run(search, Rule::as_written);
  ASSERT_TRUE(result && result->conflict) << flags_of(search);
  EXPECT_TRUE(result->conflict->text.starts_with(what)) << result->conflict->text;
}
TEST(EpochsLimits, leaked_keys_deceive_a_retired_validator_that_later_returns) {
  expect_conflict_in(history_with("012,345,067"), "a forged request is executed");
}

// The shortest steps to a conflict in each search of the rule.
void expect_conflicts(Rule rule, const std::string& what, const std::vector<int>& steps) {
  std::vector<int> found;
  for (const Search& search : searches_of(rule)) {
    const auto result = run(search, rule);
    ASSERT_TRUE(result && result->conflict) << flags_of(search);
    found.push_back(result->conflict->steps);
    if (found.size() == 1) EXPECT_TRUE(result->conflict->text.starts_with(what)) << result->conflict->text;
  }
  EXPECT_EQ(found, steps);
}
void expect_refusal(Rule rule, const std::string& what, int steps) {
  const auto result = run(searches_of(rule).front(), rule);
  ASSERT_TRUE(result && result->refusal);
  EXPECT_FALSE(result->conflict);
  EXPECT_TRUE(result->refusal->text.starts_with(what)) << result->refusal->text;
  EXPECT_EQ(result->refusal->steps, steps);
}

const std::string two_requests = "two certified requests at number 0, after these steps:\n  1. ";
const std::string two_decisions = "two decisions, after these steps:\n  1. ";
const std::string stuck = "the honest owner is stuck: validator 3 refuses its only request";

TEST(EpochsBroken, voting_on_after_leaving_certifies_two_requests) {
  expect_conflicts(Rule::leaving_binds_not, two_requests, {8});
}
TEST(EpochsBroken, standings_that_hide_the_vote_certify_two_requests) {
  expect_conflicts(Rule::pending_unsaid, two_requests, {8});
}
TEST(EpochsBroken, standings_that_hide_the_bound_certify_two_requests_in_the_third_epoch) {
  expect_conflicts(Rule::bound_unsaid, two_requests, {12});
}
TEST(EpochsBroken, leaving_an_epoch_that_was_never_entered_certifies_two_requests) {
  expect_conflicts(Rule::left_unentered, two_requests, {8});
}
TEST(EpochsBroken, standings_without_proof_freeze_the_account_of_an_honest_owner) {
  expect_refusal(Rule::pending_unproven, stuck, 3);
}
TEST(EpochsBroken, fewer_standings_than_a_quorum_certify_two_requests) {
  expect_conflicts(Rule::two_standings, two_requests, {7});
}
TEST(EpochsBroken, entering_without_what_others_have_executed_certifies_two_requests) {
  expect_conflicts(Rule::behind, two_requests, {9});
}
TEST(EpochsBroken, ignoring_the_bound_or_a_part_of_it_certifies_two_requests) {
  expect_conflicts(Rule::bound_ignored, two_requests, {8});
  expect_conflicts(Rule::first_of_two, two_requests, {8});
  expect_conflicts(Rule::missing_ignored, two_requests, {8});
}
TEST(EpochsBroken, refusing_requests_of_earlier_epochs_leaves_an_honest_owner_stuck) {
  expect_refusal(Rule::old_requests_refused, stuck, 1);
  expect_refusal(Rule::old_requests_once, stuck, 4);
}
TEST(EpochsBroken, refusing_all_certificates_of_earlier_epochs_loses_a_certified_request) {
  expect_refusal(Rule::old_certificates_refused, "a certified request is refused by validator 2", 5);
}
TEST(EpochsBroken, votes_that_count_in_every_epoch_certify_two_requests) {
  expect_conflicts(Rule::votes_of_all_epochs, two_requests, {9});
}
TEST(EpochsBroken, leaving_with_an_open_lock_skips_what_was_confirmed) {
  expect_conflicts(Rule::locked_leaves, "a lock is skipped whose instance is confirmed", {9});
}
TEST(EpochsBroken, a_child_in_another_epoch_than_its_parent_certifies_two_requests) {
  expect_conflicts(Rule::child_stays, "child: " + two_requests, {14});
  expect_conflicts(Rule::child_newest, "child: " + two_requests, {10});
}
TEST(EpochsBroken, voting_in_spite_of_the_lock_decides_twice) {
  expect_conflicts(Rule::ignore_lock, two_decisions, {10});
  expect_conflicts(Rule::lower_lock, two_decisions, {14});
}

TEST(EpochsBroken, refusing_requests_from_before_the_previous_epoch_leaves_a_saved_order_stuck) {
  expect_refusal(Rule::old_requests_one_epoch, "the honest owner is stuck", 1);
}
TEST(EpochsBroken, without_narrowing_or_kept_standings_one_lie_binds_an_account) {
  expect_refusal(Rule::bound_never_narrows, "four true standings do not free the account", 3);
  expect_refusal(Rule::standing_forgotten, "a lie binds the account", 3);
  expect_refusal(Rule::impossible_requests_bind, "an impossible request binds the account", 3);
}
TEST(EpochsBroken, careless_narrowing_or_filtering_certifies_two_requests) {
  expect_conflicts(Rule::literal_intersection, "two certified requests", {11});
  expect_conflicts(Rule::narrowing_erases_vote, "two certified requests", {10});
  expect_conflicts(Rule::pairs_filtered, "two certified requests", {9});
}
TEST(EpochsBroken, a_bound_that_omits_the_certified_request_refuses_it_permanently) {
  const std::string refused = "a certified request is refused permanently";
  expect_refusal(Rule::pair_stored_verbatim, refused, 6);
  expect_refusal(Rule::pair_of_three_requests, refused, 6);
  expect_refusal(Rule::filtered_by_funds, refused, 7);
}
TEST(EpochsBroken, skipping_a_funds_check_overdraws_the_account) {
  expect_conflicts(Rule::late_lock_unfunded, "an unfunded request is certified", {6});
  expect_conflicts(Rule::bound_lock_unfunded, "an unfunded request is certified", {6});
  expect_conflicts(Rule::old_certificate_unfunded, "an unfunded request is executed", {7});
}
TEST(EpochsBroken, windows_for_more_children_multiply_late_requests) {
  expect_conflicts(Rule::children_get_old_prices, "two children opened in epoch 1", {14});
  expect_conflicts(Rule::window_by_opening_epoch, "two children opened in epoch 1", {14});
}
TEST(EpochsBroken, fewer_windows_or_stale_knowledge_of_epochs_leave_an_honest_owner_stuck) {
  const std::string owner_stuck = "the honest owner is stuck";
  expect_refusal(Rule::no_child_window, owner_stuck, 11);
  expect_refusal(Rule::window_by_bound_only, owner_stuck, 14);
  expect_refusal(Rule::window_by_proof_only, owner_stuck, 11);
  expect_refusal(Rule::late_votes_need_bound, owner_stuck, 4);
  expect_refusal(Rule::epochs_asked_early, owner_stuck, 12);
}
TEST(EpochsBroken, not_comparing_forgotten_numbers_acknowledges_forged_requests) {
  const std::string acknowledged = "a forged request is acknowledged";
  expect_conflicts(Rule::old_numbers_unverified, acknowledged, {4});
  expect_conflicts(Rule::old_numbers_uncompared, acknowledged, {6});
  expect_conflicts(Rule::unrelied_uncompared, acknowledged, {6});
  expect_conflicts(Rule::closed_uncompared, acknowledged, {7});
}
TEST(EpochsBroken, refusing_all_forgotten_numbers_refuses_true_certificates) {
  expect_refusal(Rule::old_numbers_refused, "the true certificate is refused", 3);
}
TEST(EpochsBroken, trusting_retired_keys_executes_forged_requests) {
  const std::string executed = "a forged request is executed";
  expect_conflicts(Rule::believes_retired_keys, executed, {5});
  expect_conflicts(Rule::bound_trusts_retired_keys, executed, {6});
  expect_conflicts(Rule::one_testimony, executed, {5});
  expect_conflicts(Rule::retired_testimony, executed, {5});
  expect_conflicts(Rule::newcomer_trusts_previous, executed, {7});
  expect_conflicts(Rule::keys_leak_before_sweep, executed, {4});
  expect_conflicts(Rule::sweep_leaves_bound, executed, {7});
}

Search with_unchanged(const char* committees, const char* unchanged) {
  return {.subject = Subject::bounds, .committees = committees, .unchanged = unchanged};
}
const std::string not_executed = "honest members cannot all execute a certified request";

TEST(EpochsLimits, a_validator_that_executes_an_old_certificate_after_the_sweep_stays_ahead) {
  expect_refusal(Rule::old_certificate_expires, "a validator stays ahead", 10);
}
TEST(EpochsEvidence, holds_if_every_validator_follows_it) {
  const Rule rule = Rule::old_certificate_is_evidence;
  EXPECT_EQ(states_where_all_holds(bounds_with("valid,valid,valid"), rule), 34'355U);
  EXPECT_EQ(states_where_all_holds(bounds_with("credited,lock"), rule), 2'288U);
  EXPECT_EQ(states_where_all_holds(search_of(Subject::leaked_bounds), rule), 109'580U);
}
TEST(EpochsEvidence, blocks_a_certified_request_with_one_unchanged_validator_but_not_with_two) {
  expect_refusal(Rule::old_certificate_is_evidence, not_executed, 7);
  EXPECT_EQ(states_where_all_holds(with_unchanged("012,012", "01"), Rule::old_certificate_is_evidence), 12'973U);
}
TEST(EpochsEvidence, tolerates_an_unchanged_validator_if_testimonies_count_as_late_votes) {
  EXPECT_EQ(states_where_all_holds(with_unchanged("012,012", "0"), Rule::evidence_mixed_quorum), 13'831U);
  EXPECT_EQ(states_where_all_holds(with_unchanged("012,234", "2"), Rule::evidence_mixed_quorum), 46'562U);
}
TEST(EpochsEvidence, blocks_clients_that_only_submit_proofs) {
  expect_refusal(Rule::evidence_proofs_only, not_executed, 6);
}
TEST(EpochsEvidence, overdraws_the_account_if_leaked_keys_may_testify) {
  expect_conflicts(Rule::evidence_old_testimony, "an unfunded request is executed", {7});
}

TEST(EpochsSearches, every_rule_and_every_subject_has_a_name) {
  for (const Rule rule : all_rules()) EXPECT_EQ(rule_named(name_of(rule)), rule);
  for (const Subject subject : all_subjects()) EXPECT_EQ(subject_named(name_of(subject)), subject);
  EXPECT_FALSE(rule_named("something"));
  EXPECT_FALSE(subject_named("something"));
}

TEST(EpochsSearches, refuse_bounds_that_they_do_not_have) {
  for (const Search& search : std::vector<Search>{
           {.committees = "012,34"},
           {.committees = "any", .steps_max = 3},
           {.numbers = 3},
           {.subject = Subject::owner, .committees = "any"},
           {.subject = Subject::child},
           {.subject = Subject::locked, .committees = "any"},
           {.subject = Subject::next_epoch, .rounds = 9},
           {.old_bounds = "0"},
           {.subject = Subject::lineage, .old_bounds = "0"},
           with_unchanged("012,012", "0"),
           bounds_with("valid,"),
           bounds_with("valid,valid,valid,valid,valid"),
           bounds_with("valid", "3"),
           {.subject = Subject::lineage, .committees = "012,012,012"},
           {.subject = Subject::lineage, .numbers = 4},
           {.subject = Subject::history, .narrowing = true},
       })
    EXPECT_FALSE(run(search, Rule::as_written)) << flags_of(search);
}

TEST(EpochsSearches, are_told_as_the_flags_that_repeat_them) {
  EXPECT_EQ(flags_of({.committees = "012,123", .numbers = 1, .steps_max = 9}),
            "--search accounts --committees 012,123 --numbers 1 --requests 2 --steps 9");
  EXPECT_EQ(flags_of(search_of(Subject::next_epoch)), "--search next-epoch --rounds 3");
  EXPECT_EQ(flags_of(bounds_with("valid,lock", "02")),
            "--search bounds --committees 012,012 --signed valid,lock --old-bounds 02");
  EXPECT_EQ(flags_of({.narrowing = true}),
            "--search accounts --committees 012,345 --numbers 2 --requests 2 --narrowing on");
}

}  // namespace
}  // namespace zef::model::epochs
