#include "model/claim_model.h"

#include <gtest/gtest.h>

namespace zef::model::claim {
namespace {

TEST(ClaimModel, three_copies_never_freeze_an_account_with_equal_weights) {
  for (std::size_t validators = 1; validators <= 10; ++validators)
    EXPECT_EQ(find_freeze(std::vector(validators, 1), 3, Rule::as_written), std::nullopt) << validators;
}

TEST(ClaimModel, three_copies_never_freeze_an_account_with_any_five_weights_up_to_three) {
  for (int code = 1; code < 1 << 10; ++code) {
    const std::vector<int> weights{code & 3, code >> 2 & 3, code >> 4 & 3, code >> 6 & 3, code >> 8};
    EXPECT_EQ(find_freeze(weights, 3, Rule::as_written), std::nullopt) << ::testing::PrintToString(weights);
  }
}

TEST(ClaimModel, each_weaker_rule_lets_two_copies_freeze_an_account) {
  for (const Rule rule : {Rule::skips_refusals, Rule::window_wide, Rule::early_broadcast})
    EXPECT_NE(find_freeze({1, 1, 1, 1}, 2, rule), std::nullopt) << static_cast<int>(rule);
}

}  // namespace
}  // namespace zef::model::claim
