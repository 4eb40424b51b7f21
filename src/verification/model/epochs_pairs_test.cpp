#include "model/epochs_pairs.h"

#include <gtest/gtest.h>

#include <vector>

namespace zef::model::epochs::bounds {
namespace {

constexpr Requests a = 1;
constexpr Requests b = 2;
constexpr Requests c = 4;
constexpr Requests invalid = 8;

std::vector<Requests> stored(std::vector<Requests> shown) {
  const Choices choices = bounds_of(shown, {.possible = a | b | c});
  std::vector<Requests> found;
  for (Requests bound = 0; bound < requests_end; ++bound)
    if (has(choices, bound)) found.push_back(bound);
  return found;
}
using List = std::vector<Requests>;

TEST(EpochsPairs, an_impossible_request_is_ignored_alone_but_not_in_a_pair) {
  EXPECT_EQ(stored({invalid, 0, 0}), List{0});
  EXPECT_EQ(stored({a | invalid, 0, 0}), List{a | invalid});
}
TEST(EpochsPairs, list_the_requests_with_the_most_weight) {
  EXPECT_EQ(stored({a, 0, b | c}), (List{a | b, a | c}));
  EXPECT_EQ(stored({a, 0, b | invalid}), List{a | b});
  EXPECT_EQ(stored({a, b, c}), (List{a | b, a | c, b | c}));
}
TEST(EpochsPairs, a_fourth_standing_rules_out_single_votes) {
  EXPECT_EQ(stored({a, b, 0}), List{a | b});
  EXPECT_EQ(stored({a, b, 0, 0}), List{0});
  EXPECT_EQ(stored({a, a, b, 0}), List{a});
}
TEST(EpochsPairs, narrow_as_the_set_of_all_requests) {
  EXPECT_EQ(narrowed(a | b, c, Rule::as_written), c);
  EXPECT_EQ(narrowed(c, a | b, Rule::as_written), c);
  EXPECT_EQ(narrowed(a | b, b | c, Rule::as_written), a | b);
  EXPECT_EQ(narrowed(a, b, Rule::as_written), 0U);
}

}  // namespace
}  // namespace zef::model::epochs::bounds
