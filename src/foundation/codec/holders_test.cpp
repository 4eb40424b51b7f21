// Shared and Rare: other ways to hold a value, the same bytes.
#include <gtest/gtest.h>

#include "codec/rare.h"
#include "codec/shared.h"

namespace zef::codec {
namespace {

using Numbers = std::vector<std::uint64_t>;

TEST(Shared, has_the_bytes_of_its_value) {
  const Numbers numbers{1, 2, 3};
  EXPECT_EQ(encode(Shared(numbers)), encode(numbers));
  EXPECT_EQ(*decode<Shared<Numbers>>(encode(numbers)).value(), numbers);
  EXPECT_EQ(decode<Shared<Numbers>>(Bytes{2, 0}).error(), DecodeError::truncated);
}

TEST(Shared, copies_hold_one_value_and_compare_by_it) {
  const Shared<Numbers> first(Numbers{1, 2});
  const Shared<Numbers> copy = first;  // NOLINT(performance-unnecessary-copy-initialization): that is what is tested
  EXPECT_EQ(copy.pointer(), first.pointer());
  EXPECT_EQ(first, Shared(Numbers{1, 2}));
  EXPECT_NE(first, Shared(Numbers{1}));
}

TEST(Rare, has_the_bytes_of_an_optional) {
  for (const std::optional<Numbers>& value : {std::optional<Numbers>(), std::optional(Numbers{7})}) {
    EXPECT_EQ(encode(Rare<Numbers>(value)), encode(value));
    EXPECT_EQ(std::optional<Numbers>(decode<Rare<Numbers>>(encode(value)).value()), value);
  }
  EXPECT_EQ(decode<Rare<Numbers>>(Bytes{2}).error(), DecodeError::non_canonical);
}

TEST(Rare, copies_are_values_of_their_own) {
  Rare<Numbers> first(Numbers{1});
  Rare<Numbers> copy = first;
  EXPECT_EQ(copy, first);
  copy->push_back(2);
  EXPECT_EQ(*first, Numbers{1});
  first = copy;
  EXPECT_EQ(*first, (Numbers{1, 2}));
  first.reset();
  EXPECT_NE(copy, first);
  EXPECT_EQ(first, Rare<Numbers>());
}

}  // namespace
}  // namespace zef::codec
