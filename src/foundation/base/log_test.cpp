#include "base/log.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace zef::log {
namespace {

using Json = nlohmann::ordered_json;

constexpr WallTime noon{std::chrono::seconds(1'798'110'000) + std::chrono::microseconds(1'234)};

class LogTest : public ::testing::Test {
 protected:
  ~LogTest() override {
    set_collector({});
    set_format(Format::text);
    set_process({});
    set_level(Level::info);
  }
  template <class Do>
  static std::string logged(Do what) {
    ::testing::internal::CaptureStderr();
    what();
    return ::testing::internal::GetCapturedStderr();
  }
};

TEST_F(LogTest, times_are_texts_in_the_order_of_time) {
  EXPECT_EQ(to_text(noon), "2026-12-24T11:00:00.001234Z");
  EXPECT_LT(to_text(WallTime{}), to_text(noon));
  EXPECT_EQ(to_text(WallTime{} - std::chrono::microseconds(1)), "1969-12-31T23:59:59.999999Z");
}

TEST_F(LogTest, a_line_for_people_names_its_fields) {
  const std::string line = logged([] {
    warning("net", "peer refused", {{"peer", "10.0.0.7:1"}, {"why", "no \"certificate\""}, {"open", 7}, {"note", ""}});
  });
  EXPECT_TRUE(
      line.ends_with("Z warning net: peer refused peer=10.0.0.7:1 why=\"no \\\"certificate\\\"\" open=7 note=\"\"\n"))
      << line;
}

TEST_F(LogTest, a_line_for_programs_is_one_object) {
  set_format(Format::json);
  set_process({"worker", "w0"});
  const std::string line =
      logged([] { error("store", "it says \"no\"\n", {{"account", "3/0"}, {"bytes", 12}, {"what", "\xff\n"}}); });
  ASSERT_EQ(std::ranges::count(line, '\n'), 1) << line;
  const Json json = Json::parse(line);
  EXPECT_EQ(json["level"], "error");
  EXPECT_EQ(json["role"], "worker");
  EXPECT_EQ(json["name"], "w0");
  EXPECT_EQ(json["room"], "store");
  EXPECT_EQ(json["message"], "it says \"no\"\n");
  EXPECT_EQ(json["account"], "3/0");
  EXPECT_EQ(json["bytes"], 12);
  EXPECT_EQ(json["what"], "\xEF\xBF\xBD\n") << "what is no UTF-8 must not make the line unreadable";
  EXPECT_EQ(json.begin().key(), "time");
}

TEST_F(LogTest, strangers_cannot_begin_a_new_line) {
  const std::string line = logged([] {
    info("net", "{}", "a\nb\x1b[2J");
    info("net", "x", {{"why", "c\r\nd"}});
  });
  EXPECT_EQ(std::ranges::count(line, '\n'), 2) << line;
  EXPECT_TRUE(line.contains("a\\x0ab\\x1b[2J")) << line;
  EXPECT_TRUE(line.contains("why=\"c\\x0d\\x0ad\"")) << line;
}

TEST_F(LogTest, a_collector_gets_what_is_logged_and_nothing_else) {
  std::vector<std::string> got;
  set_collector([&got](Level level, WallTime time, std::string_view json) {
    EXPECT_EQ(Json::parse(json)["time"], to_text(time));
    EXPECT_EQ(Json::parse(json)["level"], name_of(level));
    got.emplace_back(json);
  });
  (void)logged([] {
    debug("net", "not wanted");
    debug("net", "nor this", {{"a", 1}});
    info("net", "wanted");
  });
  set_collector({});
  (void)logged([] { info("net", "too late"); });
  ASSERT_EQ(got.size(), 1U);
  EXPECT_TRUE(got[0].contains("\"message\":\"wanted\"")) << got[0];
}

TEST_F(LogTest, unicode_line_ends_and_c1_controls_are_escaped_in_both_formats) {
  const auto write_one = [] { info("net", "x", {{"why", "é\u2028\u0085\u009b"}}); };
  const std::string text = logged(write_one);
  EXPECT_TRUE(text.ends_with("why=é\\xe2\\x80\\xa8\\xc2\\x85\\xc2\\x9b\n")) << text;
  set_format(Format::json);
  const std::string json = logged(write_one);
  EXPECT_TRUE(json.ends_with("\"why\":\"é\\u2028\\u0085\\u009b\"}\n")) << json;
}

}  // namespace
}  // namespace zef::log
