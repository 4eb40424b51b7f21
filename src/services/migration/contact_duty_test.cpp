// tests/e2e/connect.py tests the exchange, between real validators.
#include "migration/contact_duty.h"

#include <gtest/gtest.h>

namespace zef::migration {
namespace {

std::string published_gateway(std::string configured, std::string listener, std::string_view address) {
  return gateway_to_publish({std::move(configured), std::move(listener)}, net::parse_public_address(address).value());
}

TEST(PublishedGateway, is_the_configured_one_or_else_the_address) {
  EXPECT_EQ(published_gateway("https://a.example", "http://0.0.0.0:80", "https://b.example"), "https://a.example");
  EXPECT_EQ(published_gateway("", "http://0.0.0.0:80", "https://b.example/zef/"), "https://b.example/zef");
  EXPECT_EQ(published_gateway("none", "http://0.0.0.0:80", "b.example:7000"), "");
}

TEST(PublishedGateway, is_the_own_listener_only_if_clients_of_the_address_can_reach_it) {
  EXPECT_EQ(published_gateway("", "https://0.0.0.0:8443", "tls://b.example:7443"), "https://b.example:8443");
  EXPECT_EQ(published_gateway("", "http://[::]:80", "[2001:db8::1]:7000"), "http://[2001:db8::1]:80");
  EXPECT_EQ(published_gateway("", "http://127.0.0.1:80", "localhost:7000"), "http://127.0.0.1:80");
  EXPECT_EQ(published_gateway("", "http://127.0.0.1:80", "b.example:7000"), "");
  EXPECT_EQ(published_gateway("", "", "b.example:7000"), "");
}

}  // namespace
}  // namespace zef::migration
