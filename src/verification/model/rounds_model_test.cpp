#include "model/rounds_model.h"

#include <gtest/gtest.h>

namespace zef::model::rounds {
namespace {

constexpr int endless = 1000;

TEST(RoundsModel, faulty_owners_delay_a_sweep_by_at_most_five_rounds) {
  for (const int participants : {2, 3, 4, 5})
    EXPECT_LE(longest_delay({.participants = participants, .faulty_owners = true}).value_or(endless), 5);
}

TEST(RoundsModel, an_owner_decides_in_its_next_round_against_all_others) {
  for (const int k : {2, 3, 4})
    EXPECT_EQ(longest_delay({.participants = k, .honest_owner = true, .faulty_owners = true, .faulty_member = true}),
              3 * k - 1);
}

TEST(RoundsModel, a_sweep_decides_in_its_own_round_against_all_others) {
  for (const int k : {2, 3})
    for (const int m : {4, 5}) {
      const auto delay = longest_delay({.participants = k, .members = m, .faulty_owners = true, .faulty_member = true});
      EXPECT_LT(delay.value_or(endless), 3 * (m + 2 * k));
      EXPECT_GE(delay, 3 * m - 1);
    }
}

TEST(RoundsModel, one_owner_or_one_member_spoils_every_shared_round) {
  for (const Rule rule : {Rule::shared_rounds, Rule::confirm_needs_certificate}) {
    EXPECT_EQ(longest_delay({.rule = rule}), 0);
    EXPECT_EQ(longest_delay({.rule = rule, .faulty_owners = true}), std::nullopt);
    EXPECT_EQ(longest_delay({.rule = rule, .honest_owner = true, .faulty_member = true}), std::nullopt);
  }
}

TEST(RoundsModel, adopting_any_newer_certificate_spoils_an_exclusive_round) {
  EXPECT_EQ(longest_delay({.rule = Rule::adopt_newer_certificate, .faulty_owners = true, .faulty_member = true}),
            std::nullopt);
}

TEST(RoundsModel, a_faulty_member_stops_a_sweep_that_has_no_round_of_its_own) {
  EXPECT_EQ(longest_delay({.rule = Rule::no_exclusive_member_round, .faulty_member = true}), std::nullopt);
}

}  // namespace
}  // namespace zef::model::rounds
