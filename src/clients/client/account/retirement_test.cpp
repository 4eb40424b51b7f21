// After a successful sweep, clients need no quorum of the previous committee (docs/reference/epoch-rules.md).
#include <gtest/gtest.h>

#include "client/instance_driver.h"
#include "client/testing/local_network.h"
#include "migration/sweeper.h"
#include "protocol/testing/agreement.h"

namespace zef::client::testing {
namespace {

struct RetiredCommittee : ::testing::Test {
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::unique_ptr<AccountDriver> alice = net.account(*driver, 0);

  // Replaces two validators of four.
  void adopt() {
    const ShowEpochs shown{{net.change({2, 3})}};
    for (const auto& validator : net.validators) (void)validator->answer(shown);
    net.run(driver->learn_epochs());
  }
  void sweep() {
    migration::Sweeper sweeper(*driver, migration::Sweeper::Options());
    const migration::SweepReport report = net.run(sweeper.run());
    EXPECT_TRUE(report.left.empty() && report.silent.empty());
  }
  void retire() {
    for (const std::size_t i : {2, 3}) net.set_away(i, true);
  }
  // Alice's wallet has saved the returned order, and has sent it to no validator.
  RequestOrder save_order() {
    const Request request =
        protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 7));
    RequestOrder order = net.network.order(request, net.key(0));
    alice->restore(order, std::nullopt, std::nullopt);
    return order;
  }
  // Starts a swap for which no account locks.
  Uid propose() {
    protocol::testing::Chain starter(net.network, 7), first(net.network, 0), second(net.network, 1);
    const protocol::testing::Agreement swap(net.network, starter, {&first, &second});
    for (const auto& validator : net.validators) (void)validator->answer(SubmitProof{swap.start_proof()});
    return swap.uid();
  }
  void expect_finished() {
    const auto finished = net.run(alice->finish_pending());
    ASSERT_TRUE(finished.has_value()) << finished.error().message;
    EXPECT_FALSE(alice->pending());
    EXPECT_EQ(alice->chain().next, SequenceNumber(1));
  }
};

TEST_F(RetiredCommittee, is_not_needed_for_an_order_without_votes) {
  save_order();
  adopt();
  sweep();
  retire();
  expect_finished();
}

TEST_F(RetiredCommittee, is_not_needed_for_an_order_that_the_sweep_has_completed) {
  const RequestOrder order = save_order();
  for (const std::size_t i : {0, 1}) (void)net[i].answer(SubmitOrder{order});
  adopt();
  sweep();
  retire();
  expect_finished();
}

TEST_F(RetiredCommittee, is_needed_if_only_a_liar_reports_the_migration) {
  save_order();
  adopt();
  retire();
  net[0].intercept([](const Query& query) -> std::optional<Answer> {
    if (!std::holds_alternative<QueryBehind>(query)) return std::nullopt;
    return Behind{};
  });
  const auto finished = net.run(alice->finish_pending());
  ASSERT_FALSE(finished.has_value());
  EXPECT_EQ(finished.error().kind, FailureKind::unavailable);
  EXPECT_NE(finished.error().message.find("to move account 0"), std::string::npos) << finished.error().message;
  EXPECT_TRUE(alice->pending());
}

TEST_F(RetiredCommittee, is_not_needed_to_read_a_proposal_without_locks) {
  const Uid instance = propose();
  adopt();
  sweep();
  retire();
  InstanceDriver instances(*driver);
  const auto view = net.run(instances.query(instance));
  ASSERT_TRUE(view) << view.error().message;
  EXPECT_FALSE(view->decided);
}

TEST_F(RetiredCommittee, is_needed_to_read_a_proposal_before_the_sweep) {
  const Uid instance = propose();
  adopt();
  retire();
  InstanceDriver instances(*driver);
  const auto view = net.run(instances.query(instance));
  ASSERT_FALSE(view);
  EXPECT_EQ(view.error().kind, FailureKind::unavailable);
}

}  // namespace
}  // namespace zef::client::testing
