#include "base/log_digest.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

#include "base/testing/manual_executor.h"

namespace zef::log {
namespace {

using namespace std::chrono_literals;

class DigestTest : public ::testing::Test {
 protected:
  // What is logged meanwhile.
  template <class Do>
  static std::string logged(Do what) {
    ::testing::internal::CaptureStderr();
    what();
    return ::testing::internal::GetCapturedStderr();
  }
  void strangers(int count) {
    for (int i = 0; i < count; ++i) digest_->warning("peer refused", {{"peer", i}});
  }

  zef::testing::ManualExecutor executor_;
  std::optional<Digest> digest_{std::in_place, executor_, "net"};
};

TEST_F(DigestTest, many_of_a_kind_are_one_line_at_once_and_one_a_minute) {
  const std::string first = logged([this] { strangers(300); });
  EXPECT_EQ(std::ranges::count(first, '\n'), 1) << first;
  EXPECT_TRUE(first.contains("warning net: peer refused peer=0\n")) << first;
  const std::string later = logged([this] { executor_.advance(61s); });
  EXPECT_EQ(std::ranges::count(later, '\n'), 1) << later;
  EXPECT_TRUE(later.contains("peer refused peer=299 (299 times within a minute)")) << later;
  EXPECT_EQ(logged([this] { executor_.advance(10min); }), "");
  EXPECT_TRUE(logged([this] { strangers(1); }).contains("peer refused peer=0\n")) << "after a quiet minute: at once";
}

TEST_F(DigestTest, kinds_do_not_hide_each_other) {
  EXPECT_TRUE(logged([this] { strangers(2); }).contains("peer refused"));
  EXPECT_TRUE(logged([this] { digest_->warning("too many connections", {}); }).contains("too many connections"));
}

TEST_F(DigestTest, the_end_tells_what_was_counted) {
  (void)logged([this] { strangers(3); });
  EXPECT_TRUE(logged([this] { digest_.reset(); }).contains("(2 times within a minute)"));
  EXPECT_EQ(logged([this] { executor_.advance(2min); }), "");
}

}  // namespace
}  // namespace zef::log
