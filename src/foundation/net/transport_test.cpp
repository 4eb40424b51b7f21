#include "net/transport.h"

#include <gtest/gtest.h>

namespace zef::net {
namespace {

TEST(Address, reads_names_and_numbers) {
  EXPECT_EQ(parse_address("127.0.0.1:9000"), (Address{"127.0.0.1", 9000}));
  EXPECT_EQ(parse_address("node-1.example.com:0"), (Address{"node-1.example.com", 0}));
  EXPECT_EQ(parse_address("[::1]:65535"), (Address{"::1", 65535}));
}

TEST(Address, of_flags_may_lack_brackets) {
  EXPECT_EQ(parse_listen_address("fd00::5:7001"), (Address{"fd00::5", 7001}));
  EXPECT_EQ(parse_listen_address("fd00:1:2:3:4:5:6:7:7001"), (Address{"fd00:1:2:3:4:5:6:7", 7001}));
  EXPECT_EQ(parse_listen_address(":::7001"), (Address{"::", 7001}));
  EXPECT_EQ(parse_listen_address("[fd00::5]:7001"), (Address{"fd00::5", 7001}));
  EXPECT_EQ(parse_listen_address("10.0.0.1:7001"), (Address{"10.0.0.1", 7001}));
  for (const char* text : {"fd00::1", "fd00:1:2:3:4:5:6:7", ":7001", "host", "::x:80"})
    EXPECT_FALSE(parse_listen_address(text)) << text;
}

TEST(Address, writes_what_it_reads) {
  for (const char* text : {"127.0.0.1:9000", "localhost:1", "[fe80::2]:80"}) {
    const auto address = parse_address(text);
    ASSERT_TRUE(address);
    EXPECT_EQ(to_string(*address), text);
  }
}

TEST(Address, refuses_everything_else) {
  for (const char* text : {"", ":", "host", "host:", ":80", "host:65536", "host:-1", "host:+1", "host:8x", "a b:80",
                           "::1:80", "[::1:80", "[]:80", "[host]:80", "a/b:80", "host:80 "}) {
    const auto address = parse_address(text);
    ASSERT_FALSE(address) << text;
    EXPECT_EQ(address.error().kind, ErrorKind::invalid_input);
  }
}

}  // namespace
}  // namespace zef::net
