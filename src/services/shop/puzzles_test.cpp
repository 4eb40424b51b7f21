#include "shop/puzzles.h"

#include <gtest/gtest.h>

#include "base/testing/seeded_rng.h"

namespace zef::shop {
namespace {

using namespace std::chrono_literals;

std::string solution_of(const Puzzles& puzzles, const std::string& puzzle, const std::string& target, WallTime now) {
  for (int number = 0;; ++number)
    if (puzzles.judge(puzzle, target, std::to_string(number), now) == Puzzles::Verdict::solved)
      return std::to_string(number);
}

TEST(Puzzles, a_solution_holds_for_its_target_and_time) {
  zef::testing::SeededRng rng(1);
  Puzzles puzzles(rng, {.bits = 12, .valid = 60s});
  const WallTime now{1'000'000s};
  const std::string puzzle = puzzles.make(now);
  const std::string solution = solution_of(puzzles, puzzle, "3", now);
  EXPECT_EQ(puzzles.judge(puzzle, "3", solution, now + 60s), Puzzles::Verdict::solved);
  EXPECT_EQ(puzzles.judge(puzzle, "4", solution, now), Puzzles::Verdict::wrong);
  EXPECT_EQ(puzzles.judge(puzzle, "3", solution, now + 61s), Puzzles::Verdict::expired);
}

TEST(Puzzles, nobody_else_makes_them) {
  zef::testing::SeededRng rng(1);
  const WallTime now{1'000'000s};
  Puzzles mine(rng, {.bits = 0, .valid = 60s});
  Puzzles others(rng, {.bits = 0, .valid = 60s});
  EXPECT_EQ(mine.judge(mine.make(now), "3", "0", now), Puzzles::Verdict::solved);
  for (const std::string& text :
       {others.make(now), "2" + mine.make(now), std::string(), std::string("a.b.c"), std::string(".")})
    EXPECT_EQ(mine.judge(text, "3", "0", now), Puzzles::Verdict::expired) << text;
}

}  // namespace
}  // namespace zef::shop
