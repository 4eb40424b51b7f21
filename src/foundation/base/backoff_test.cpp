#include "base/backoff.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/testing/seeded_rng.h"

namespace zef {
namespace {

using std::chrono::milliseconds;

std::vector<Duration> take(Backoff& delays, std::size_t count) {
  std::vector<Duration> taken;
  for (std::size_t i = 0; i < count; ++i) taken.push_back(delays.take());
  return taken;
}

TEST(Backoff, doubles_up_to_the_longest) {
  Backoff delays(milliseconds(20), milliseconds(100));
  EXPECT_EQ(take(delays, 5), (std::vector<Duration>{milliseconds(20), milliseconds(40), milliseconds(80),
                                                    milliseconds(100), milliseconds(100)}));
}

TEST(Backoff, begins_again_after_a_success) {
  Backoff delays(milliseconds(20), milliseconds(100));
  take(delays, 4);
  delays.reset();
  EXPECT_EQ(delays.next(), milliseconds(20));
  EXPECT_EQ(take(delays, 2), (std::vector<Duration>{milliseconds(20), milliseconds(40)}));
}

TEST(Backoff, jitter_takes_away_at_most_half_and_leaves_the_growth_as_it_is) {
  testing::SeededRng rng(1);
  bool differs = false;
  for (int run = 0; run < 100; ++run) {
    Backoff delays(milliseconds(20), milliseconds(100));
    for (const Duration full : {milliseconds(20), milliseconds(40), milliseconds(80), milliseconds(100)}) {
      EXPECT_EQ(delays.next(), full);
      const Duration taken = delays.take(rng);
      EXPECT_GE(taken, full / 2);
      EXPECT_LE(taken, full);
      differs |= taken != full;
    }
  }
  EXPECT_TRUE(differs);
}

}  // namespace
}  // namespace zef
