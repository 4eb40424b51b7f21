// Only classifies text: nothing here resolves a name or connects.
#include "base/private_address.h"

#include <gtest/gtest.h>

namespace zef {
namespace {

TEST(PrivateAddress, reserved_ranges_are_private_in_every_spelling) {
  for (const char* host : {"localhost", "a.localhost", "0.0.0.0", "127.1", "2130706433", "0x7f.0.0.1", "10.1.2.3",
                           "100.64.0.1", "169.254.1.1", "172.16.0.1", "172.31.255.255", "192.0.0.1", "224.0.0.1",
                           "::", "[::1]", "fd00::5", "fe80::1", "[::ffff:10.0.0.1]", "64:ff9b::a00:1"})
    EXPECT_TRUE(is_private_host(host)) << host;
}

TEST(PrivateAddress, their_neighbours_and_names_are_public) {
  for (const char* host : {"100.128.0.1", "172.15.0.1", "172.32.0.1", "192.0.2.1", "[2001:db8::1]", "::ffff:192.0.2.1",
                           "node.example.com", "10.example.com"})
    EXPECT_FALSE(is_private_host(host)) << host;
}

}  // namespace
}  // namespace zef
