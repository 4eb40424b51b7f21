#include "net/http_clients.h"

#include <gtest/gtest.h>

namespace zef::net {
namespace {

TEST(HttpClients, the_address_with_the_most_connections_gives_way_even_if_all_are_busy) {
  HttpClients clients;
  clients.add(1, "10.0.0.9:1");
  for (HttpClients::Id id = 2; id <= 4; ++id) clients.add(id, "10.0.0.1:1");
  clients.set_waiting(2, false);
  EXPECT_EQ(clients.who_gives_way_to("10.0.0.2:1"), 3U) << "the one that has waited longest";
  EXPECT_EQ(clients.who_gives_way_to("10.0.0.1:1"), 3U) << "its own, not the older one of another address";
  clients.set_waiting(3, false);
  clients.set_waiting(4, false);
  EXPECT_EQ(clients.who_gives_way_to("10.0.0.2:1"), 2U);
  EXPECT_EQ(clients.who_gives_way_to("10.0.0.1:1"), std::nullopt);
}

TEST(HttpClients, among_equals_only_a_waiting_connection_gives_way) {
  HttpClients clients;
  clients.add(1, "10.0.0.1:1");
  clients.add(2, "10.0.0.2:1");
  clients.set_waiting(1, false);
  EXPECT_EQ(clients.who_gives_way_to("10.0.0.3:1"), 2U);
  clients.set_waiting(2, false);
  EXPECT_EQ(clients.who_gives_way_to("10.0.0.3:1"), std::nullopt);
}

TEST(HttpClients, memory_is_taken_from_the_address_that_holds_the_most) {
  HttpClients clients;
  clients.add(1, "10.0.0.1:1");
  clients.add(2, "10.0.0.2:1");
  clients.add(3, "10.0.0.2:2");
  EXPECT_EQ(clients.who_holds_most(), std::nullopt);
  clients.set_bytes(1, 100);
  clients.set_bytes(2, 60);
  clients.set_bytes(3, 50);
  EXPECT_EQ(clients.who_holds_most(), 2U);
  clients.remove(2);
  clients.set_bytes(2, 1000);
  EXPECT_EQ(clients.who_holds_most(), 1U);
  EXPECT_EQ(clients.size(), 2U);
}

}  // namespace
}  // namespace zef::net
