#include "inspection/healer_lines.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace zef::inspection {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(HealerLines, a_join_and_a_sweep_show_their_time_left) {
  migration::HealerStatus healer;
  healer.lag.executed = 1000, healer.lag.goal = 9000, healer.lag.seconds_left = 7260;
  healer.sweep.epoch = protocol::Epoch(2), healer.sweep.percent = 40, healer.sweep.seconds_left = 61;
  EXPECT_THAT(lines_of(healer), ElementsAre("catching up: 1,000 of 9,000 requests, about 2 h 1 min left",
                                            "sweeping epoch 2: 40 %, 0 accounts migrated, about 1 min 1 s left"));
  EXPECT_EQ(healer_json(healer)["healing"]["sweep"]["seconds_left"], 61);
}

TEST(HealerLines, only_an_outgoing_validator_has_may_stop) {
  migration::HealerStatus healer;
  healer.lag.level_ms = 86'400'000;
  EXPECT_THAT(lines_of(healer), ElementsAre("level with the committee as of 1970-01-02 00:00:00 UTC"));
  EXPECT_TRUE(healer_json(healer).at("may_stop").is_null());
  EXPECT_TRUE(healer_json(std::nullopt).at("may_stop").is_null());
  healer.sweep.may_stop = false;
  healer.sweep.obstacles = {"beta has not swept"};
  EXPECT_THAT(lines_of(healer), Contains(HasSubstr("beta has not swept")));
  EXPECT_EQ(healer_json(healer)["may_stop"], false);
}

}  // namespace
}  // namespace zef::inspection
