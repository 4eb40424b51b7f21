#include "base/unix_time.h"

#include <gtest/gtest.h>

#include <limits>

namespace zef {
namespace {

TEST(UnixTime, keeps_ordinary_times) {
  EXPECT_EQ(from_unix_time(std::chrono::seconds(1'800'000'000)), WallTime(std::chrono::seconds(1'800'000'000)));
  EXPECT_EQ(to_unix_ms(from_unix_ms(1'800'000'000'123) + std::chrono::microseconds(999)), 1'800'000'000'123U);
}

TEST(UnixTime, clamps_what_would_overflow) {
  EXPECT_EQ(from_unix_time(std::chrono::seconds::min()), WallTime());
  EXPECT_EQ(to_unix_ms(from_unix_time(std::chrono::seconds::max())), 9'000'000'000'000U);
  EXPECT_EQ(to_unix_ms(from_unix_ms(std::numeric_limits<std::uint64_t>::max())), 9'000'000'000'000U);
  EXPECT_EQ(to_unix_ms(WallTime::min()), 0U);
}

}  // namespace
}  // namespace zef
