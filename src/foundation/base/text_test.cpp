#include "base/text.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace zef {
namespace {

TEST(AsciiText, trims_only_the_given_blanks) {
  EXPECT_EQ(trimmed(" \ta b\r\n"), "a b");
  EXPECT_EQ(trimmed(" a\n ", " "), "a\n");
  EXPECT_EQ(trimmed(" \n"), "");
}

TEST(AsciiText, lowers_only_ascii_letters) { EXPECT_EQ(lower("@AZ[az\xc4"), "@az[az\xc4"); }

TEST(AsciiText, split_keeps_empty_parts) {
  EXPECT_EQ(split(",a,,b,", ','), (std::vector<std::string_view>{"", "a", "", "b", ""}));
  EXPECT_TRUE(split("", ',').empty());
}

TEST(AsciiText, decodes_percent_escapes_once) {
  EXPECT_EQ(percent_decoded("a%2Fb+%2541%ff"), "a/b+%41\xff");
  for (const char* text : {"%", "a%4", "%4g", "%-1", "%+1", "% 1", "%0x"}) EXPECT_FALSE(percent_decoded(text)) << text;
}

TEST(AsciiText, splits_urls_with_missing_parts) {
  using Parts = std::vector<std::string_view>;
  const auto parts = [](std::string_view url) {
    const auto [scheme, authority, path, query] = split_url(url);
    return Parts{scheme, authority, path, query};
  };
  EXPECT_EQ(parts("https://[::1]:8/a/b?c=?"), (Parts{"https", "[::1]:8", "/a/b", "c=?"}));
  EXPECT_EQ(parts("s3://b?endpoint=http://h/"), (Parts{"s3", "b", "", "endpoint=http://h/"}));
  EXPECT_EQ(parts("host/"), (Parts{"", "host", "/", ""}));
  EXPECT_EQ(parts(""), Parts(4));
}

TEST(AsciiText, parses_only_whole_integers_in_range) {
  EXPECT_EQ(parse_integer<int>("-012"), -12);
  EXPECT_EQ(parse_integer<int>("fF", 16), 255);
  for (const char* text : {"", "256", "-1", "+1", " 1", "1 "}) EXPECT_FALSE(parse_integer<std::uint8_t>(text)) << text;
}

TEST(Text, only_names_of_this_machine_are_loopback) {
  for (const char* host : {"127.0.0.1", "127.8.9.10", "::1", "[::1]", "localhost", "LocalHost", "shop.localhost"})
    EXPECT_TRUE(is_loopback(host)) << host;
  for (const char* host : {"", "0.0.0.0", "::", "10.0.0.1", "127.example.com", "localhost.example.com", "mylocalhost"})
    EXPECT_FALSE(is_loopback(host)) << host;
}

}  // namespace
}  // namespace zef
