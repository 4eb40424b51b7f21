#include "client/account/rivals.h"

#include <gtest/gtest.h>

#include "protocol/testing/fixture.h"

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

}  // namespace
}  // namespace zef::client
