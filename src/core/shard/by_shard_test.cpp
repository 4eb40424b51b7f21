#include "shard/by_shard.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

namespace zef::shard {
namespace {

ShardId id(std::size_t number) { return ShardId(static_cast<std::uint16_t>(number)); }

TEST(ShardSet, is_a_set_in_order) {
  std::mt19937 random(7);
  ShardSet set;
  std::set<ShardId> expected;
  for (int i = 0; i < 5000; ++i) {
    const ShardId shard = id(random() % shard_count);
    if (random() % 2 == 0) {
      EXPECT_EQ(set.insert(shard), expected.insert(shard).second);
    } else {
      set.erase(shard);
      expected.erase(shard);
    }
    EXPECT_EQ(set.contains(shard), expected.contains(shard));
  }
  EXPECT_EQ(set.list(), std::vector(expected.begin(), expected.end()));
  for (const ShardId shard : expected) {
    EXPECT_FALSE(set.empty());
    set.erase(shard);
  }
  EXPECT_TRUE(set.empty());
}

TEST(ShardNumbers, are_0_until_they_are_set) {
  ShardNumbers<std::uint64_t> numbers;
  EXPECT_EQ(numbers[id(shard_count - 1)], 0);
  numbers.set(id(shard_count - 1), 5);
  numbers.set(id(0), 7);
  numbers.set(id(3), 1);
  numbers.set(id(3), 0);
  EXPECT_EQ(numbers[id(shard_count - 1)], 5);
  EXPECT_EQ(numbers.list(), (std::vector<std::pair<ShardId, std::uint64_t>>{{id(0), 7}, {id(shard_count - 1), 5}}));
}

}  // namespace
}  // namespace zef::shard
