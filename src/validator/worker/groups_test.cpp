// Shared accounts at a whole validator (docs/reference/protocol.md, S2 to S4): restarts, shard moves and fees.
#include <gtest/gtest.h>

#include "protocol/testing/test_group.h"
#include "worker/testing/two_workers.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::group_probe;

// Account 0, which is the reward account of validator 0, is given to a group of 2 of 3.
struct WorkerGroups : testing::TwoWorkers {
  const protocol::testing::TestGroup board{net, 2, 3};
  protocol::testing::Chain treasury{net, 0};
  const std::string home = shard_of(net.uid(0)).value() < 512 ? "w0" : "w1";
  const std::string other = home == "w0" ? "w1" : "w0";

  void start_and_share() {
    validator.start_all();
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(
        validator.ask(SubmitProof{treasury.proof(ChangeOwner{board.owner})})));
  }
  [[nodiscard]] Answer ask_pending_at(const std::string& worker) {
    return validator.ask_worker(worker, board.ask(treasury.account(), treasury.sequence_number(), 2));
  }
};

TEST_F(WorkerGroups, a_vote_keeps_its_approvals_through_a_restart_and_a_shard_move) {
  start_and_share();
  const RequestOrder order = board.order(treasury.peek(protocol::testing::pay(on_other_worker(), 10)));
  RequestOrder forged = order;
  forged.approved->approvals[1].signature = order.approved->approvals[0].signature;
  EXPECT_EQ(refusal_of(validator.ask(SubmitOrder{forged})), Refusal(InvalidSignature{}));
  EXPECT_EQ(refusal_of(ask_pending_at(home)), Refusal(NotFound{}));
  RootCaches caches = protocol::testing::test_caches();
  EXPECT_TRUE(verify_vote(net.network(), caches, std::get<Voted>(validator.ask(SubmitOrder{order})).vote));

  validator.start_all();
  EXPECT_EQ(std::get<PendingOrder>(ask_pending_at(home)).order, order);
  ASSERT_TRUE(validator.executor().run_until(
      validator.find(home)->give({shard_of(treasury.account())}, validator.find(other)->id())));
  EXPECT_EQ(std::get<PendingOrder>(ask_pending_at(other)).order, order);
  EXPECT_EQ(refusal_of(validator.ask_worker(other, SubmitOrder{board.order(treasury.peek(Skip{}))})),
            Refusal(PreviousRequestPending{order.request}));
}

TEST_F(WorkerGroups, a_shared_reward_account_collects_its_fees) {
  start_and_share();
  validator.executor().advance(std::chrono::minutes(1));
  ASSERT_TRUE(validator.settle());
  const Balance before = validator.account(treasury.account())->balance;
  const Request paid = protocol::testing::Chain(net, 9).peek(Skip{});
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.proof(paid)})));
  validator.executor().advance(std::chrono::minutes(1));
  ASSERT_TRUE(validator.settle());
  EXPECT_EQ(validator.account(treasury.account())->balance - before, fee_of(net.network(), paid).value() / 4);
  expect_supply();
}

TEST_F(WorkerGroups, the_probe_of_release_0_5_gets_the_answer_that_it_expects) {
  start_and_share();
  const Query probe = SubmitOrder{group_probe(treasury.account())};
  const Query order = SubmitOrder{board.order(treasury.peek(Skip{}))};
  EXPECT_EQ(refusal_of(validator.ask(probe)), Refusal(InvalidOwner{}));
  EXPECT_EQ(validator.account(treasury.account())->pending, std::nullopt);
  EXPECT_TRUE(std::holds_alternative<Voted>(validator.ask(order)));
}

}  // namespace
}  // namespace zef::worker
