#include "localnet/ports.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/testing/seeded_rng.h"

namespace zef::localnet {
namespace {

TEST(FreePorts, differ_between_networks_that_draw_the_same_numbers) {
  zef::testing::SeededRng one(1), other(1);
  const auto first = free_ports(4, one).value();
  const auto second = free_ports(4, other).value();
  EXPECT_EQ(std::ranges::find_first_of(first, second), first.end());
}

}  // namespace
}  // namespace zef::localnet
