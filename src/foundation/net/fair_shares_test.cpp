#include "net/fair_shares.h"

#include <gtest/gtest.h>

namespace zef::net {
namespace {

struct FairSharesTest : ::testing::Test {
  FairShares shares;

  // How many queries the flow gets from a capacity of 100.
  std::size_t fill(FlowId flow, std::size_t weight = 1) {
    std::size_t count = 0;
    for (; shares.admits(flow, 100, weight); ++count) shares.take(flow, weight);
    return count;
  }
};

TEST_F(FairSharesTest, a_full_resource_refuses_its_heaviest_flow_only) {
  EXPECT_EQ(fill({1, 1}), 100U);
  EXPECT_EQ(fill({1, 2}), 50U);
  shares.release({1, 1}, 10);
  EXPECT_EQ(fill({1, 1}), 0U);
  shares.release({1, 1}, 90);
  EXPECT_EQ(fill({1, 2}), 50U);
}

TEST_F(FairSharesTest, more_connections_take_nothing_from_another_address) {
  for (std::uint64_t i = 0; i < FairShares::idle_flows_max; ++i) ASSERT_GT(fill({1, i}), 0U);
  EXPECT_EQ(fill({1, FairShares::idle_flows_max}), 0U);
  EXPECT_EQ(fill({2, 0}), 50U);
}

TEST_F(FairSharesTest, heavy_queries_on_new_connections_are_bounded_and_light_ones_pass) {
  for (std::uint64_t i = 0; i < 1000; ++i) fill({1, i}, 20);
  EXPECT_LE(shares.held(), 300U);  // twice the capacity in shares, and once in idle flows
  EXPECT_EQ(fill({1, 1000}), 1U);
}

}  // namespace
}  // namespace zef::net
