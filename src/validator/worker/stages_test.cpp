#include "worker/stages.h"

#include <gtest/gtest.h>

namespace zef::worker {
namespace {

std::uint64_t ticks = 0;
std::uint64_t processor_ns = 0;

TEST(StageClock, gives_each_stage_its_part_of_the_processor_time) {
  ticks = processor_ns = 0;
  StageClock clock({.ticks = [] { return ticks; }, .processor_ns = [] { return processor_ns; }});
  EXPECT_EQ(clock.enter(Stage::decode), Stage::rest);
  ticks += 100;
  EXPECT_EQ(clock.enter(Stage::rest), Stage::decode);
  ticks += 100'000;  // idle
  clock.begin_turn();
  clock.enter(Stage::verify);
  ticks += 300;
  EXPECT_EQ(clock.enter(Stage::log), Stage::verify);
  ticks += 100;
  clock.enter(Stage::rest);
  processor_ns += 8000;  // for 400 ticks: half of the time somebody else had the processor, or ticks are short
  clock.end_turn();
  EXPECT_DOUBLE_EQ(clock.microseconds(Stage::verify), 6);
  EXPECT_DOUBLE_EQ(clock.microseconds(Stage::log), 2);
  EXPECT_DOUBLE_EQ(clock.microseconds(Stage::decode), 2);
  EXPECT_DOUBLE_EQ(clock.microseconds(Stage::sign), 0);
}

TEST(StageClock, counts_nothing_without_clocks) {
  StageClock clock;
  clock.begin_turn();
  EXPECT_EQ(clock.enter(Stage::verify), Stage::verify);
  clock.end_turn();
  EXPECT_EQ(clock.microseconds(Stage::verify), 0);
}

}  // namespace
}  // namespace zef::worker
