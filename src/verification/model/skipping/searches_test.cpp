#include "model/skipping/searches.h"

#include <gtest/gtest.h>

namespace zef::model::skipping {
namespace {

TEST(SkippingModel, small_searches_hold) {
  for (const Orders orders : {Orders::fast, Orders::attempts, Orders::opening}) {
    const SearchResult result = run({"small", {0b0111, 0b0111}, orders});
    EXPECT_EQ(result.violated, "") << result.trace;
    EXPECT_GT(result.states, 100);
  }
}

TEST(SkippingModel, each_broken_rule_has_a_counterexample) {
  for (const Search& search : failing_searches()) EXPECT_NE(run(search).violated, "") << search.name;
}

}  // namespace
}  // namespace zef::model::skipping
