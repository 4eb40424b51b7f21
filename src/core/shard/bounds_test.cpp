// Bounds and late windows (docs/reference/epoch-rules.md, E5 to E8 and E12) against dishonest owners, lying validators and retired keys.
#include <gtest/gtest.h>

#include "protocol/testing/agreement.h"
#include "shard/testing/four_validators.h"
#include "shard/testing/matchers.h"

namespace zef::shard::testing {
namespace {

struct ShardBounds : ::testing::Test, FourValidators {
  const Request first = request(pay(net.uid(1), 1), 0);
  const Request second = request(pay(net.uid(1), 2), 0);
  const Request unfunded = request(pay(net.uid(1), 2'000'000), 0);
  const Request impossible = request(pay(net.uid(1), 0), 0);

  [[nodiscard]] bool votes_for(std::size_t at, const Request& request) {
    return std::holds_alternative<VoteToSign>(order(at, request).answer);
  }
  [[nodiscard]] bool is_bound(std::size_t at) const {
    return !shards[at].bound_in(Epoch(1), {}, 10).empty() && shards[at].account(alice.account())->pending;
  }
  // Validators 0 and 1 are honest, 2 is not heard, and 3 lies.
  ShardOutput enter_with_lie(std::size_t at, const std::vector<Request>& named) {
    return show(at, {leave(0, 0).value(), leave(1, 0).value(), lie(3, named)});
  }
};

TEST_F(ShardBounds, a_late_lock_needs_the_fee_of_its_skip) {
  const Request spending = alice.next(pay(net.uid(1), 1'000'000 - 4 - 3));
  execute(0, certified(spending, 0));
  net.begin_epoch();
  enter(0, {0, 1, 2});
  const Hash before = shards[0].digest();
  const Request lock = request(LockInto{Uid({9, 9}), test_key(1).public_key()}, 0);
  EXPECT_TRUE(refused(order(0, lock), InsufficientFunds{.balance = 3, .needed = 4}));
  EXPECT_EQ(shards[0].digest(), before);
  // The log of an earlier release may hold that vote.
  EXPECT_TRUE(shards[0].replay(OrderVoted{lock, net.sign(lock, alice.key())}));
}

TEST_F(ShardBounds, a_signature_that_arrives_after_the_move_is_not_attached_to_the_late_vote) {
  order(0, first);
  net.begin_epoch();
  enter(0, {0, 1, 2, 3});
  ASSERT_TRUE(votes_for(0, first));
  const Vote confirm = net.vote(value_of(first), 0);
  shards[0].attach_signature(first.account, hash_of(net.id(), first), first_epoch, confirm.validator,
                             confirm.signature);
  EXPECT_TRUE(votes_for(0, first)) << "the Late vote still needs a signature of its own";
}

TEST_F(ShardBounds, a_past_standing_that_is_no_longer_kept_names_the_bound) {
  for (const std::size_t at : {0, 1}) order(at, first);
  net.begin_epoch();
  for (const std::size_t at : {0, 1, 2, 3}) enter(at, {0, 1, 2, 3});
  net.begin_epoch();
  show(0, {leave(0, 1).value(), leave(1, 1).value(), leave(2, 1).value()});
  const Standing past = leave(0, 0).value().standing;
  ASSERT_EQ(past.pending.size(), 1U);
  EXPECT_EQ(past.pending[0].request, first);
}

TEST_F(ShardBounds, a_request_that_no_validator_votes_for_binds_nothing) {
  net.begin_epoch();
  enter_with_lie(0, {impossible});
  EXPECT_FALSE(is_bound(0));
  enter_with_lie(1, {request(skip(), 1)});
  EXPECT_FALSE(is_bound(1)) << "it is of a later epoch than the standing";
}

TEST_F(ShardBounds, neither_pairs_nor_unfunded_requests_are_filtered_but_honest_standings_free_the_account) {
  net.begin_epoch();
  enter_with_lie(0, {unfunded});
  enter_with_lie(1, {impossible, request(skip(), 1)});
  for (const std::size_t at : {0, 1}) {
    EXPECT_TRUE(is_bound(at));
    enter(at, {0, 1, 2});
    EXPECT_TRUE(votes_for(at, request(skip(), 1)));
  }
}

TEST_F(ShardBounds, a_pair_lists_what_honest_validators_voted_for_before_what_a_liar_names) {
  order(0, first);
  net.begin_epoch();
  enter_with_lie(1, {unfunded, impossible});
  EXPECT_TRUE(executed(execute(1, certified(first, 0))));
}

TEST_F(ShardBounds, later_standings_free_split_votes_also_after_all_have_entered) {
  order(0, first);
  order(1, second);
  net.begin_epoch();
  for (const std::size_t at : {3, 2, 1, 0}) enter(at, {0, 1, 2});
  for (const std::size_t at : {0, 1, 2, 3}) {
    EXPECT_TRUE(is_bound(at));
    enter(at, {0, 1, 2, 3});
    EXPECT_TRUE(votes_for(at, request(skip(), 1)));
  }
  EXPECT_EQ(leave(1, 0)->standing.pending.at(0).request, second) << "its vote of epoch 0, not that of epoch 1";
}

TEST_F(ShardBounds, a_pair_narrows_to_a_request_that_it_does_not_list) {
  net.begin_epoch();
  show(0, {lie(0, {}), lie(1, {}), lie(3, {unfunded, second})});
  show(0, {lie(0, {first}), lie(1, {first}), lie(2, {})});
  EXPECT_TRUE(refused(order(0, request(skip(), 1)), PreviousRequestPending{first}));
  EXPECT_TRUE(show(0, {lie(0, {}), lie(1, {}), lie(3, {unfunded, second})}).records.empty()) << "it never widens";
}

TEST_F(ShardBounds, narrowing_keeps_the_vote_that_was_given) {
  order(0, first);
  net.begin_epoch();
  enter(2, {0, 1, 2});
  ASSERT_TRUE(votes_for(2, first));
  enter(2, {0, 1, 2, 3});
  EXPECT_FALSE(is_bound(2));
  EXPECT_TRUE(refused(order(2, request(skip(), 1)), PreviousRequestPending{first}));
}

TEST_F(ShardBounds, standings_that_are_ahead_or_two_epochs_old_narrow_nothing) {
  order(0, first);
  net.begin_epoch();
  enter(2, {0, 1, 2});
  SignedStanding ahead = lie(3, {});
  ahead.standing.next = SequenceNumber(1);
  ahead.signature = net.sign(ahead.standing, net.validator_key(3));
  EXPECT_TRUE(refused(show(2, {lie(1, {}), lie(2, {}), ahead}), MissingOperations{SequenceNumber(0)}));
  net.begin_epoch();
  enter(2, {1, 2, 3});
  EXPECT_TRUE(is_bound(2));
}

TEST_F(ShardBounds, retired_keys_execute_no_unfunded_request_through_a_forged_bound) {
  net.begin_epoch({0, 1});
  enter_with_lie(2, {unfunded});
  EXPECT_NE(refusal<InsufficientFunds>(execute(2, certified(unfunded, 0))), nullptr);
  EXPECT_EQ(shards[2].next(alice.account()), SequenceNumber(0));
}

TEST_F(ShardBounds, a_certificate_that_is_not_relied_on_needs_testimony_whatever_the_bound_allows) {
  net.begin_epoch({0, 1});
  enter_with_lie(2, {first});
  net.begin_epoch();
  const auto forged = net.verified(certified(first, 0));
  EXPECT_TRUE(refused(shards[2].execute(forged, {.from = Epoch(1), .believed = false}), TestimonyNeeded{Epoch(1)}));
}

TEST_F(ShardBounds, a_locked_account_shows_the_certificate_of_its_instances_start) {
  const Uid instance({1, 0});
  const Proof start = net.proof(Chain(net, 1).next(
      start_instance(instance, {{alice.account(), SequenceNumber(0)}, {net.uid(2), SequenceNumber(0)}})));
  RequestOrder locking = net.order(request(LockInto{instance, test_key(1).public_key()}, 0), alice.key());
  locking.proof = start;
  took(0, shards[0].handle(net.verified(locking)));
  net.begin_epoch();
  EXPECT_TRUE(refused(shards[0].leave(alice.account(), Epoch(0)), AccountLocked{locking}));
}

struct ShardLateWindows : ShardBounds {
  const Uid child = alice.account().child(SequenceNumber(0));

  [[nodiscard]] Request opening(std::uint64_t epoch) const {
    return request(OpenAccount{child, test_key(3).public_key(), Amount(100)}, epoch);
  }
  // Whether the child gets a vote for a request of epoch 0.
  [[nodiscard]] bool has_window(const FourValidators& four, std::size_t at, const Request& opened_by) const {
    const Request late{first_epoch, child, SequenceNumber(0), hash_of(net.id(), opened_by), Skip{}};
    const ShardOutput outcome = four.home_of(at, child).handle(net.verified(net.order(late, test_key(3))));
    return std::holds_alternative<VoteToSign>(outcome.answer);
  }
};

TEST_F(ShardLateWindows, a_new_account_pays_the_prices_of_its_epoch) {
  net.begin_epoch();
  for (const std::size_t at : {0, 1}) enter(at, {0, 1, 2});
  for (const std::size_t at : {0, 1}) {
    execute(at, certified(opening(at), 1));
    EXPECT_FALSE(has_window(*this, at, opening(at))) << "opened by a request of epoch " << at;
  }
}

TEST_F(ShardLateWindows, a_child_that_the_old_committee_may_have_opened_has_one) {
  order(0, opening(0));
  net.begin_epoch();
  enter(1, {0, 1, 2});
  enter_with_lie(2, {first, second});
  for (const std::size_t at : {1, 2, 3}) {  // bound to it, bound to a pair, moved by its proof
    execute(at, certified(opening(0), 1));
    EXPECT_TRUE(has_window(*this, at, opening(0))) << at;
  }
}

TEST_F(ShardLateWindows, a_log_of_format_3_replays_under_its_own_rules_and_then_changes_over) {
  FourValidators old;
  old.order(0, opening(0));
  old.net.begin_epoch();
  net.begin_epoch();
  old.enter(1, {1, 2, 3});
  old.execute(1, certified(opening(1), 1));
  old.enter(2, {0, 2, 3});
  for (const std::size_t at : {1, 2}) {  // format 3 has the same records, but for this one
    ASSERT_EQ(std::erase_if(old.logs[at], [](const Record& it) { return std::holds_alternative<RulesRevised>(it); }),
              1U);
    old.shards[at] = old.make_copy(at);
  }
  EXPECT_TRUE(has_window(old, 1, opening(1)));

  const ShardOutput narrowed = old.show(2, {lie(0, {opening(0)}), lie(1, {}), lie(2, {}), lie(3, {})});
  ASSERT_EQ(narrowed.records.size(), 2U);
  EXPECT_TRUE(std::holds_alternative<RulesRevised>(narrowed.records[0]));
}

}  // namespace
}  // namespace zef::shard::testing
