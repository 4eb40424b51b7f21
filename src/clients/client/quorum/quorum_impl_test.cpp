#include "client/quorum/quorum_impl.h"

#include <gtest/gtest.h>

namespace zef::client {
namespace {

TEST(HighestReached, counts_higher_values_towards_lower_ones) {
  const std::map<int, Weight> weights{{0, 1}, {3, 1}, {4, 2}, {9, 0}};
  EXPECT_EQ(highest_reached(weights, 2), 4);
  EXPECT_EQ(highest_reached(weights, 3), 3);
  EXPECT_EQ(highest_reached(weights, 4), 0);
  EXPECT_EQ(highest_reached(weights, 5), std::nullopt);
}

}  // namespace
}  // namespace zef::client
