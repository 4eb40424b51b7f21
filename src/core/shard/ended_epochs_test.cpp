// Epochs that a whole shard has left, and idle accounts that skip them (docs/reference/epoch-rules.md, H10 to H12).
#include <gtest/gtest.h>

#include "shard/testing/four_validators.h"
#include "shard/testing/matchers.h"
#include "shard/waiting_openings.h"

namespace zef::shard::testing {
namespace {

using namespace protocol::testing;

struct EndedEpochs : ::testing::Test, FourValidators {
  void learn(std::size_t at) { took(at, shards[at].learn(net.network().newest().epoch)); }
  // Begins an epoch that all four learn.
  void begin(const std::vector<std::size_t>& replaced = {}) {
    net.begin_epoch(replaced);
    for (std::size_t at = 0; at < 4; ++at) learn(at);
  }
  [[nodiscard]] ShardOutput ask(std::size_t at, std::uint64_t epoch) {
    return took(at, shards[at].leave(alice.account(), Epoch(epoch)));
  }
  [[nodiscard]] bool needs_sweep(std::size_t at) const {
    return std::ranges::count(shards[at].unswept(net.network().newest().epoch, {}, 100), alice.account()) == 1;
  }
  [[nodiscard]] static bool votes(const ShardOutput& outcome) {
    return std::holds_alternative<VoteToSign>(outcome.answer);
  }
};

TEST_F(EndedEpochs, no_account_gets_a_vote_in_an_epoch_before_the_shards) {
  const Request old = request(pay(net.uid(1), 5), 0);
  ASSERT_TRUE(votes(order(0, old)));
  begin();
  begin();
  EXPECT_TRUE(refused(order(1, old), WrongEpoch{Epoch(2)}));
  EXPECT_TRUE(votes(order(0, old))) << "a vote that was given is repeated";
  EXPECT_TRUE(shards[1].learn(Epoch(2)).records.empty());
  EXPECT_TRUE(shards[1].learn(Epoch(1)).records.empty());

  ASSERT_TRUE(std::holds_alternative<AccountState>(enter(1, {1, 2, 3}, 0).answer));
  EXPECT_TRUE(refused(order(1, request(skip(), 1)), WrongEpoch{Epoch(2)})) << "nor in one that it enters later";
}

TEST_F(EndedEpochs, a_replay_refuses_epochs_that_repeat_or_are_unknown) {
  begin();
  Shard copy = make_copy(0);
  EXPECT_FALSE(copy.replay(EpochLearned{Epoch(1)}));
  EXPECT_EQ(copy.replay(EpochLearned{Epoch(2)}).error().cause, ErrorCause::unknown_epoch);
  EXPECT_EQ(copy.digest(), shards[0].digest());
  EXPECT_NE(copy.digest(), make_shard().digest());
}

TEST_F(EndedEpochs, a_standing_needs_no_record) {
  ASSERT_TRUE(votes(order(0, request(pay(net.uid(1), 5), 0))));
  begin();
  for (const std::size_t at : {0, 1}) {
    const ShardOutput outcome = ask(at, 0);
    EXPECT_EQ(std::get<Standing>(outcome.answer).pending.size(), 1 - at);
    EXPECT_TRUE(outcome.records.empty());
  }
}

TEST_F(EndedEpochs, an_idle_account_enters_the_newest_epoch_in_one_step) {
  for (int i = 0; i < 3; ++i) begin();
  EXPECT_FALSE(needs_sweep(0));
  ASSERT_TRUE(std::holds_alternative<AccountState>(enter(0, {1, 2, 3}, 2).answer));
  EXPECT_TRUE(votes(order(0, request(pay(net.uid(1), 5), 3))));
  EXPECT_EQ(logs[1].size(), 3U) << "only the three epochs are logged";
}

TEST_F(EndedEpochs, an_account_skips_only_epochs_that_the_shard_has_ended) {
  begin();
  net.begin_epoch();
  EXPECT_TRUE(refused(ask(0, 1), WrongEpoch{Epoch(0)}));
  learn(0);
  EXPECT_TRUE(leave(0, 1));
}

TEST_F(EndedEpochs, an_account_with_a_vote_or_a_bound_goes_stepwise) {
  const Request old = request(pay(net.uid(1), 5), 0);
  for (const std::size_t at : {0, 1}) ASSERT_TRUE(votes(order(at, old)));
  for (int i = 0; i < 3; ++i) begin();
  EXPECT_TRUE(refused(ask(0, 2), WrongEpoch{Epoch(0)}));
  EXPECT_TRUE(needs_sweep(0));
  for (const std::size_t at : {0, 1}) enter(at, {0, 1, 2}, 0);
  EXPECT_TRUE(refused(ask(0, 2), WrongEpoch{Epoch(1)}));
  EXPECT_TRUE(needs_sweep(0));
  for (const std::size_t at : {0, 1}) enter(at, {0, 1, 2}, 1);
  enter(2, {0, 2, 3}, 2);
  EXPECT_TRUE(refused(order(2, request(pay(net.uid(1), 6), 3)), PreviousRequestPending{old}));
}

TEST_F(EndedEpochs, no_account_skips_a_change_of_seats) {
  begin({3});
  begin();
  EXPECT_TRUE(refused(ask(0, 1), WrongEpoch{Epoch(0)}));
  EXPECT_TRUE(needs_sweep(0));
  enter(0, {0, 1, 2}, 0);
  EXPECT_FALSE(needs_sweep(0));
  begin({2});
  EXPECT_TRUE(leave(0, 2)) << "the epochs before the change can be skipped";
  EXPECT_TRUE(needs_sweep(0));
}

TEST_F(EndedEpochs, a_sweep_may_leave_idle_accounts_only_once_the_epoch_is_logged) {
  net.begin_epoch();
  EXPECT_TRUE(needs_sweep(0));
  learn(0);
  EXPECT_FALSE(needs_sweep(0));
}

TEST_F(EndedEpochs, a_bound_that_a_liar_causes_is_narrowed_after_a_skip) {
  const Request unfunded = request(pay(net.uid(1), 2'000'000), 0);
  begin();
  begin();
  const std::vector<SignedStanding> standings{*leave(0, 1), *leave(1, 1), lie(3, {unfunded}, 1)};
  for (const std::size_t at : {0, 1, 2}) show(at, standings);
  const Request fresh = request(pay(net.uid(1), 5), 2);
  ASSERT_TRUE(refused(order(0, fresh), PreviousRequestPending{unfunded}));
  enter(0, {0, 1, 2}, 1);
  EXPECT_TRUE(votes(order(0, fresh)));
}

TEST_F(EndedEpochs, a_member_that_alone_has_executed_a_request_enters_after_a_skip) {
  const Request old = request(pay(net.uid(1), 5), 0);
  execute(0, certified(old, 0));
  begin();
  begin();
  EXPECT_TRUE(std::holds_alternative<AccountState>(enter(0, {0, 1, 2}, 1).answer));
}

// Other members may have moved the parent on with this standing, and have opened the child in the newest epoch.
TEST_F(EndedEpochs, a_child_gets_no_vote_in_an_epoch_that_its_parent_has_skipped) {
  const Uid child({0, 0});
  const Request opening = request(open_account(child, alice.key().public_key()), 0);
  begin();
  begin();
  ASSERT_TRUE(leave(0, 1));
  execute(0, certified(opening, 0));
  const Shard home = home_of(0, child);
  EXPECT_EQ(home.learned(), Epoch(2));
  const Request first{
      .epoch = first_epoch, .account = child, .previous = home.account(child)->head, .operation = Skip{}};
  EXPECT_EQ(std::get<Refusal>(home.look_up(net.order(first, alice.key())).value()), Refusal(WrongEpoch{Epoch(2)}));
}

TEST_F(EndedEpochs, a_sweep_sees_an_opening_whose_effect_is_in_flight) {
  const Uid child({0, 0});
  execute(0, certified(request(open_account(child, alice.key().public_key()), 0), 0));
  execute(1, certified(request(pay(net.uid(1), 5), 0), 0));
  begin();
  EXPECT_FALSE(parent_of_unswept_opening(shards[0], Epoch(1))) << "the child will be idle";
  begin({3});
  EXPECT_EQ(parent_of_unswept_opening(shards[0], Epoch(2)), alice.account());
  EXPECT_FALSE(parent_of_unswept_opening(shards[1], Epoch(2)));
  took(0, shards[0].acknowledge(shard_of(child), 1));
  EXPECT_FALSE(parent_of_unswept_opening(shards[0], Epoch(2)));
}

TEST_F(EndedEpochs, effects_from_a_shard_in_an_unknown_epoch_wait) {
  const EffectBatch batch{.source = id, .destination = id};
  EXPECT_EQ(VerifiedEffects::derive(net.network(), batch, {}, Epoch(1)).error(), Refusal(WrongEpoch{first_epoch}));
}

}  // namespace
}  // namespace zef::shard::testing
