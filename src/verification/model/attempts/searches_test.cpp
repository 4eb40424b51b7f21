#include "model/attempts/searches.h"

#include <gtest/gtest.h>

namespace zef::model::attempts {
namespace {

TEST(AttemptsModel, small_searches_hold) {
  for (const Search& search :
       {Search{"safety", 2, 2, {2, 1}, Wallet::absent, true}, Search{"alone", 2, 0, {2, 1}, Wallet::alone},
        Search{"contested", 2, 1, {1}, Wallet::contested}}) {
    const SearchResult result = run(search);
    EXPECT_EQ(result.violated, "") << search.name << "\n" << result.trace;
    EXPECT_GT(result.states, 1000) << search.name;
  }
}

TEST(AttemptsModel, each_broken_rule_and_each_limit_has_a_counterexample) {
  for (const Search& search : failing_searches()) EXPECT_NE(run(search).violated, "") << search.name;
}

}  // namespace
}  // namespace zef::model::attempts
