#include "audit/difference.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace zef::audit {
namespace {

CreditKey credit(std::mt19937_64& random) {
  return {.sender = static_cast<std::uint32_t>(random()),
          .recipient = static_cast<std::uint32_t>(random() % 9),
          .sequence_number = random() >> 1,
          .amount = random()};
}

TEST(Difference, lists_what_is_left_in_whatever_order_it_was_told) {
  std::mt19937_64 random(1);
  Difference difference(300);
  std::vector<std::pair<CreditKey, bool>> told;
  std::vector<Difference::Entry> left;
  for (int i = 0; i < 20'000; ++i) {
    const CreditKey both = credit(random);
    told.emplace_back(both, true);
    told.emplace_back(both, false);
  }
  for (int i = 0; i < 100; ++i) {
    const CreditKey one = credit(random);
    const bool added = random() % 2 == 0;
    const int times = 1 + static_cast<int>(random() % 3);
    for (int time = 0; time < times; ++time) told.emplace_back(one, added);
    left.push_back({one, added ? times : -times});
  }
  std::ranges::shuffle(told, random);
  for (const auto& [it, added] : told) added ? difference.add(it) : difference.take(it);
  std::ranges::sort(left);
  EXPECT_EQ(difference.list(), left);
}

TEST(Difference, says_when_there_is_no_room) {
  std::mt19937_64 random(2);
  Difference difference(300);
  for (int i = 0; i < 1000; ++i) difference.add(credit(random));
  EXPECT_EQ(difference.list(), std::nullopt);
}

}  // namespace
}  // namespace zef::audit
