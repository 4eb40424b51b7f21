#include "model/epochs_committees.h"

#include <gtest/gtest.h>

namespace zef::model::epochs {
namespace {

using Groups = std::vector<std::vector<int>>;

TEST(EpochsCommittees, digits_name_the_honest_members_of_each_epoch) {
  const auto committees = Committees::named("012,234");
  ASSERT_TRUE(committees);
  EXPECT_EQ(committees->epochs(), 2);
  EXPECT_EQ(committees->validators(), 5);
  EXPECT_TRUE(committees->has(0, 2));
  EXPECT_TRUE(committees->has(1, 2));
  EXPECT_FALSE(committees->has(0, 3));
  EXPECT_EQ(committees->interchangeable(), (Groups{{0, 1}, {2}, {3, 4}}));
}

TEST(EpochsCommittees, all_epochs_can_have_members_of_their_own) {
  const auto committees = Committees::named("012,345,678");
  ASSERT_TRUE(committees);
  EXPECT_EQ(committees->validators(), validators_max);
  EXPECT_EQ(committees->interchangeable(), (Groups{{0, 1, 2}, {3, 4, 5}, {6, 7, 8}}));
}

TEST(EpochsCommittees, refuses_what_names_no_committees) {
  for (const char* text :
       {"", "01", "0123", "012,", "012,34", "011", "012;345", "01a", "019", "012,456", "012,012,012,012"})
    EXPECT_FALSE(Committees::named(text)) << text;
}

}  // namespace
}  // namespace zef::model::epochs
