#include "client/account/rivals.h"

#include <gtest/gtest.h>

#include "client/testing/local_network.h"
#include "protocol/testing/test_attempt.h"

namespace zef::client {
namespace {

struct ReportedRounds : ::testing::Test {
  // One report for each validator that has responded.
  std::uint32_t round_after(const std::vector<std::uint32_t>& rounds) {
    std::vector<Commitment> reports;
    reports.reserve(rounds.size());
    for (const std::uint32_t round : rounds) reports.push_back({.weight = 1, .round = Round(round)});
    rivals.add(four_validators.network().committee, std::move(reports), WallTime(std::chrono::seconds(5000)));
    return rivals.next_round().value();
  }

  protocol::testing::TestNetwork four_validators;
  Rivals rivals;
};

TEST_F(ReportedRounds, a_round_above_those_of_a_quorum_counts_only_after_another_failure) {
  EXPECT_EQ(round_after({0, 4000, 1, 0}), 2U);
  EXPECT_EQ(round_after({2, 4000, 2, 2}), 4001U);
}

TEST_F(ReportedRounds, a_round_counts_at_once_if_a_quorum_needs_its_validator) {
  EXPECT_EQ(round_after({0, 4000, 0}), 4001U);
}

TEST_F(ReportedRounds, a_round_in_the_future_needs_more_than_f_weight) {
  EXPECT_EQ(round_after({0, 6000, 0}), 1U);
  EXPECT_EQ(round_after({6000, 6000, 1}), 6001U);
}

TEST(ReportedLocks, count_only_with_a_valid_certificate) {
  testing::LocalNetwork net;
  const auto driver = net.driver();
  const Request request{first_epoch, Uid::genesis(0), {}, net.account(*driver, 0)->chain().head, Skip{}};
  const auto in_round = [&](std::uint32_t round) {
    return protocol::testing::TestAttempt(net.network, request, net.key(0), round);
  };
  Release invented = in_round(2).release();
  invented.certificate.votes.pop_back();
  net[2].refuse<SubmitAttempt>(Contended{Round(1), in_round(1).release(), {}});
  net[3].refuse<SubmitAttempt>(Contended{Round(2), invented, {}});
  Poll poll;
  ASSERT_FALSE(net.run(driver->prepare({in_round(0).order, {}}, poll)));
  Rivals rivals;
  rivals.add(driver->network().committee, poll.reports, net.executor.wall_now());
  EXPECT_EQ(rivals.lock(), in_round(1).release());
}

}  // namespace
}  // namespace zef::client
