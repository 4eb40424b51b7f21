// Shared accounts in a shard (docs/reference/protocol.md, S2 to S4). The fixture replays the WAL and loads a snapshot after
// every step, and compares digests.
#include <gtest/gtest.h>

#include "protocol/testing/agreement.h"
#include "protocol/testing/test_group.h"
#include "shard/snapshot.h"
#include "shard/testing/four_validators.h"
#include "shard/testing/matchers.h"

namespace zef::shard::testing {
namespace {

// Account 0 belongs to a group of 2 of 3 at all four validators.
struct ShardGroups : ::testing::Test, FourValidators {
  const TestGroup board{net, 2, 3};
  const Proof sharing = alice.proof(change_owner(board.owner));
  const Request first = request(pay(net.uid(1), 1), 0);
  const Request second = request(pay(net.uid(1), 2), 0);

  ShardGroups() {
    for (std::size_t at = 0; at < 4; ++at) execute(at, sharing);
  }
  ShardOutput submit(std::size_t at, const RequestOrder& order) {
    return took(at, shards[at].handle(net.verified(order)));
  }
  [[nodiscard]] bool gets_vote(std::size_t at, const RequestOrder& order) {
    return std::holds_alternative<VoteToSign>(submit(at, order).answer);
  }
  [[nodiscard]] RuleResult<RequestOrder> pending(const Shard& shard, std::size_t member = 2) {
    const Answer answer =
        shard.pending_order(board.ask(alice.account(), alice.sequence_number(), member), caches.clients);
    if (const auto* refused = std::get_if<Refused>(&answer)) return refuse(refused->why);
    return std::get<PendingOrder>(answer).order;
  }
  [[nodiscard]] SignedStanding naming(std::size_t at, const RequestOrder& order) const {
    const Standing standing{alice.account(), Epoch(0), alice.sequence_number(), alice.head(), {order}};
    return {standing, ValidatorIndex(static_cast<std::uint16_t>(at)), net.sign(standing, net.validator_key(at))};
  }
};

TEST_F(ShardGroups, a_group_order_gets_one_vote_whichever_members_approved_it) {
  const ShardOutput outcome = submit(0, board.order(first));
  EXPECT_TRUE(votes_for(outcome, value_of(first)));
  EXPECT_TRUE(std::holds_alternative<GroupVoted>(outcome.records.back()));
  const ShardOutput again = submit(0, board.order(first, {1, 2}));
  EXPECT_TRUE(votes_for(again, value_of(first)));
  EXPECT_TRUE(again.records.empty());
  EXPECT_TRUE(refused(submit(0, board.order(second)), PreviousRequestPending{first}));
  EXPECT_TRUE(executed(execute(0, certified(first, 0))));
  EXPECT_EQ(pending(shards[0]).error(), Refusal(NotFound{}));
}

TEST_F(ShardGroups, refused_orders_and_probes_leave_nothing_behind) {
  const Hash before = shards[0].digest();
  EXPECT_TRUE(refused(submit(0, net.order(first, alice.key())), InvalidOwner{})) << "the previous owner";
  EXPECT_TRUE(refused(submit(0, net.order(first, board.keys[0])), InvalidOwner{})) << "a member alone";
  EXPECT_TRUE(refused(submit(0, TestGroup(net, 1, 3).order(first)), InvalidOwner{}));
  EXPECT_NE(refusal<InsufficientFunds>(submit(0, board.order(request(pay(net.uid(1), 2'000'000), 0)))), nullptr);
  EXPECT_EQ(std::get<Refusal>(shards[0].look_up(group_probe(alice.account())).value()), Refusal(InvalidOwner{}));
  EXPECT_EQ(shards[0].digest(), before);
  EXPECT_EQ(logs[0].size(), 1U);
  EXPECT_TRUE(gets_vote(0, board.order(first)));
}

TEST_F(ShardGroups, only_a_member_sees_the_pending_order_also_after_a_restart) {
  EXPECT_EQ(pending(shards[0]).error(), Refusal(NotFound{}));
  submit(0, board.order(first));
  Shard loaded(id, net.network());
  ASSERT_TRUE(loaded.load(make_copy(0).take_whole().bytes).has_value());
  EXPECT_EQ(pending(loaded), board.order(first));
  EXPECT_EQ(pending(make_copy(0)), board.order(first));
  const SequenceNumber at = alice.sequence_number();
  for (const AskPending& query :
       {TestGroup(net, 2, 3, 900).ask(alice.account(), at, 0), board.ask(alice.account(), SequenceNumber(0), 0),
        board.ask(Uid({7, 7}), at, 0), AskPending{{alice.account(), at}, 200, {}}})
    EXPECT_EQ(std::get<Refused>(shards[0].pending_order(query, caches.clients)).why, Refusal(NotFound{}));
}

TEST_F(ShardGroups, an_open_vote_binds_the_next_epoch_and_a_member_finishes_it) {
  submit(0, board.order(first));
  net.begin_epoch();
  EXPECT_EQ(leave(0, 0)->standing.pending.at(0), board.order(first));
  enter(1, {0, 1, 2});
  EXPECT_TRUE(refused(submit(1, board.order(request(skip(), 1))), PreviousRequestPending{first}));
  EXPECT_TRUE(votes_for(submit(1, pending(shards[1]).value()), value_of(first, Epoch(1))));

  enter(2, {0, 1, 2});
  net.begin_epoch();
  EXPECT_EQ(leave(2, 1)->standing.pending.at(0), board.order(first)) << "the bound is carried forward";
  enter(0, {0, 1, 2});
  EXPECT_EQ(leave(0, 0)->standing.pending.at(0), board.order(first)) << "the standing is kept after entering";
}

TEST_F(ShardGroups, different_approvals_of_one_request_count_together) {
  submit(0, board.order(first, {0, 1}));
  submit(1, board.order(first, {1, 2}));
  net.begin_epoch();
  enter(2, {0, 1, 2, 3});
  EXPECT_EQ(pending(shards[2]).value().request, first);
}

TEST_F(ShardGroups, an_order_that_the_group_did_not_approve_binds_nothing) {
  net.begin_epoch();
  RequestOrder forged = board.order(first);
  forged.approved->approvals[1].signature = board.order(second).approved->approvals[1].signature;
  RequestOrder by_others = TestGroup(net, 1, 3).order(first);
  by_others.owner = board.owner;
  for (const RequestOrder& order : {forged, by_others, board.order(first, {0}), board.order(first, {0, 0})}) {
    const std::vector standings{leave(0, 0).value(), leave(1, 0).value(), naming(3, order)};
    const auto verified = VerifiedStandings::check(net.network(), caches, alice.account(), standings);
    EXPECT_TRUE(verified.value().bound(net.network(), alice.sequence_number(), alice.head(), board.owner).empty());
  }
}

TEST_F(ShardGroups, honest_standings_narrow_a_bound_that_a_liar_caused) {
  net.begin_epoch();
  show(0, {leave(0, 0).value(), leave(1, 0).value(), naming(3, board.order(first))});
  EXPECT_FALSE(gets_vote(0, board.order(request(skip(), 1))));
  enter(0, {0, 1, 2});
  EXPECT_TRUE(gets_vote(0, board.order(request(skip(), 1))));
}

TEST_F(ShardGroups, a_lock_is_shown_with_its_approvals_and_its_start) {
  const Uid instance({1, 0});
  RequestOrder locking = board.order(request(LockInto{instance, test_key(1).public_key()}, 0));
  locking.proof = net.proof(Chain(net, 1).next(
      start_instance(instance, {{alice.account(), alice.sequence_number()}, {net.uid(2), SequenceNumber(0)}})));
  EXPECT_TRUE(gets_vote(0, locking));
  EXPECT_EQ(pending(shards[0]), locking);
  net.begin_epoch();
  EXPECT_TRUE(refused(shards[0].leave(alice.account(), Epoch(0)), AccountLocked{locking}));
}

TEST_F(ShardGroups, snapshots_have_version_5_only_while_they_hold_approvals) {
  const auto version_of = [](const Bytes& bytes) { return codec::Reader(bytes).fixed<std::uint16_t>(); };
  Shard follower(id, net.network());
  ASSERT_TRUE(follower.load(shards[0].take_whole().bytes).has_value());
  submit(0, board.order(first));
  const Bytes with_vote = shards[0].take_changes().bytes;
  EXPECT_EQ(version_of(with_vote), 5);

  auto damaged = codec::decode<VersionedSnapshot>(with_vote).value();
  damaged.groups.at(0).approved.group.threshold = 1;
  EXPECT_TRUE(follower.load(codec::encode(damaged)).error().message.contains("not those of the account's owner"));
  damaged.groups.at(0).account = 9;
  EXPECT_TRUE(follower.load(codec::encode(damaged)).error().message.contains("approvals have no vote"));

  ASSERT_TRUE(follower.load(with_vote).has_value());
  EXPECT_EQ(follower.digest(), shards[0].digest());
  execute(0, certified(first, 0));
  const Bytes without = shards[0].take_changes().bytes;
  EXPECT_EQ(version_of(without), 4);
  ASSERT_TRUE(follower.load(without).has_value());
  EXPECT_EQ(follower.digest(), shards[0].digest());
}

TEST_F(ShardGroups, replay_refuses_group_votes_that_no_validator_makes) {
  const GroupVoted vote{first, *board.order(first).approved};
  Shard shard = make_copy(0);
  EXPECT_FALSE(shard.replay(vote).has_value()) << "before RulesRevised";
  ASSERT_TRUE(shard.replay(RulesRevised{}).has_value());
  EXPECT_FALSE(shard.replay(GroupVoted{first, *TestGroup(net, 1, 3).order(first).approved}).has_value());
  const Hash before = shard.digest();
  EXPECT_TRUE(shard.replay(vote).has_value());
  EXPECT_NE(shard.digest(), before);
  EXPECT_FALSE(shard.replay(GroupVoted{second, *board.order(second).approved}).has_value());
}

}  // namespace
}  // namespace zef::shard::testing
