#include "model/epochs_accounts.h"

#include <gtest/gtest.h>

namespace zef::model::epochs::accounts {
namespace {

constexpr int a = 1;
constexpr int b = 2;

Model two_epochs(Rule rule = Rule::as_written) {
  return {{.committees = *Committees::named("012,345"), .numbers = 2, .requests = 3}, rule};
}

Shown shown(std::initializer_list<int> standings) {
  Shown shown;
  for (const int lock_text : standings) shown.add(lock_text);
  return shown;
}

TEST(EpochsBound, is_what_may_be_certified_with_the_votes_of_those_who_are_missing) {
  const Model model = two_epochs();
  EXPECT_EQ(model.bound_by(shown({none, none, none})), none);
  EXPECT_EQ(model.bound_by(shown({a, none, none})), a);
  EXPECT_EQ(model.bound_by(shown({a, b, none})), several);
}
TEST(EpochsBound, frees_the_account_when_all_standings_are_shown) {
  const Model model = two_epochs();
  EXPECT_EQ(model.bound_by(shown({a, none, none, none})), none);
  EXPECT_EQ(model.bound_by(shown({a, b, none, none})), none);
  EXPECT_EQ(model.bound_by(shown({a, a, b, none})), a);
}
TEST(EpochsBound, counts_a_standing_with_two_requests_for_every_one) {
  const Model model = two_epochs();
  EXPECT_EQ(model.bound_by(shown({several, none, none})), several);
  EXPECT_EQ(model.bound_by(shown({several, a, none, none})), a);
  EXPECT_EQ(model.bound_by(shown({several, none, none, none})), none);
}
TEST(EpochsBound, is_empty_for_who_has_executed_more_and_refused_to_who_has_executed_less) {
  const Model model = two_epochs();
  EXPECT_EQ(model.bound_by(shown({Shown::below, Shown::below, Shown::below})), none);
  EXPECT_EQ(model.bound_by(shown({Shown::above, a, a})), std::nullopt);
}

TEST(EpochsAccount, who_has_left_votes_no_more_and_tells_its_vote) {
  const Model model = two_epochs();
  State state;
  Validator& validator = state.validators[0];
  EXPECT_TRUE(model.may_vote(state, 0, a));
  EXPECT_FALSE(model.may_vote(state, 3, a));  // a member of the next committee only
  validator.left = true;
  EXPECT_FALSE(model.may_vote(state, 0, a));
  EXPECT_EQ(model.pending(validator), none);
  validator.votes[0][0] = b;
  EXPECT_EQ(model.pending(validator), b);
}

TEST(EpochsAccount, a_bound_lets_one_request_through_and_is_told_further_on) {
  const Model model = two_epochs();
  State state;
  Validator& validator = state.validators[3];
  enter(validator, 1, a);
  EXPECT_TRUE(model.may_vote(state, 3, a));
  EXPECT_FALSE(model.may_vote(state, 3, b));
  EXPECT_EQ(model.pending(validator), a);
  EXPECT_TRUE(model.takes(validator, 0, a));
  EXPECT_FALSE(model.takes(validator, 0, b));  // the old committee cannot have made it
  EXPECT_TRUE(model.takes(validator, 1, b));
  model.execute(validator, 0);
  EXPECT_EQ(validator.next, 1);
  EXPECT_TRUE(model.may_vote(state, 3, b));
}

TEST(EpochsAccount, a_certificate_of_a_later_epoch_brings_the_account_there) {
  const Model model = two_epochs();
  Validator validator;
  validator.left = true;
  model.execute(validator, 1);
  EXPECT_EQ(validator.epoch, 1);
  EXPECT_EQ(validator.entered, 1);
  EXPECT_FALSE(validator.left);
}

TEST(EpochsAccount, who_voted_for_a_lock_leaves_once_its_instance_is_aborted) {
  const Model model({.committees = *Committees::named("012,345"), .locked = true}, Rule::as_written);
  State state;
  EXPECT_TRUE(model.may_leave(state, 0));
  state.validators[0].votes[0][0] = b;
  EXPECT_TRUE(model.may_leave(state, 0));
  state.validators[0].votes[0][0] = a;
  EXPECT_FALSE(model.may_leave(state, 0));
  state.decision = Decision::confirmed;
  EXPECT_FALSE(model.may_leave(state, 0));
  state.decision = Decision::aborted;
  EXPECT_TRUE(model.may_leave(state, 0));
}

TEST(EpochsAccount, a_child_begins_where_its_parent_stands) {
  const Model model = two_epochs();
  Validator parent;
  parent.left = true;
  const Validator child = model.child_of(parent, 0);
  EXPECT_EQ(child.epoch, 0);
  EXPECT_TRUE(child.left);
  EXPECT_EQ(child.next, 0);
}

}  // namespace
}  // namespace zef::model::epochs::accounts
