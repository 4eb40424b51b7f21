// Certificates that only some honest validators have executed, while a Byzantine one withholds its answers.
#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client::testing {
namespace {

struct PartialExecutions : ::testing::Test {
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::unique_ptr<AccountDriver> alice = net.account(*driver, 0);
  protocol::testing::Chain elsewhere{net.network, 0};

  PartialExecutions() { net[3].set_fault(Fault::silent); }
  RequestOrder vote_and_execute(const std::vector<std::size_t>& voters, const std::vector<std::size_t>& executors) {
    const Request request = elsewhere.next(protocol::testing::pay(net.network.uid(1), 7));
    RequestOrder order = net.network.order(request, net.key(0));
    for (const std::size_t i : voters) (void)net[i].answer(SubmitOrder{order});
    for (const std::size_t i : executors) (void)net[i].answer(SubmitProof{net.network.proof(request)});
    return order;
  }
};

TEST_F(PartialExecutions, are_completed_by_the_wallet_that_signed_them) {
  alice->restore(vote_and_execute({0, 1, 2}, {0}), std::nullopt, std::nullopt);
  const auto finished = net.run(alice->finish_pending());
  ASSERT_TRUE(finished) << finished.error().message;
  EXPECT_EQ(net[2].account(alice->uid())->next, SequenceNumber(1));
}

TEST_F(PartialExecutions, do_not_block_another_copy_of_the_wallet) {
  vote_and_execute({0, 1}, {0});
  const auto paid = net.run(alice->transfer(to(net.network.uid(1), 5)));
  ASSERT_TRUE(paid) << paid.error().message;
  EXPECT_EQ(paid->request.sequence_number, SequenceNumber(1));
}

TEST_F(PartialExecutions, do_not_hide_an_account_when_no_two_validators_agree) {
  vote_and_execute({}, {0, 1});
  vote_and_execute({}, {0});
  const auto summary = net.run(driver->query_account(alice->uid()));
  ASSERT_TRUE(summary) << summary.error().message;
  EXPECT_EQ(summary->next, SequenceNumber(2));
}

}  // namespace
}  // namespace zef::client::testing
