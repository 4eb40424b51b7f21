#include "gateway/upstream.h"

#include <gtest/gtest.h>

#include "balancer/route.h"
#include "base/testing/manual_executor.h"
#include "net/testing/memory_transport.h"

namespace zef::gateway {
namespace {

using namespace protocol;

struct UpstreamTest : ::testing::Test {
  struct Received {
    net::ConnectionId connection;
    std::uint64_t id;
    Bytes query;
  };
  zef::testing::ManualExecutor executor;
  net::testing::MemoryNetwork network{executor};
  std::unique_ptr<net::Transport> transport = network.transport();
  std::vector<Received> received;
  net::RpcServer server{
      executor, *transport, {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView query) {
        received.push_back({c, id, to_bytes(query)});
      }}};
  Upstream upstream{executor, *transport, {server.listen({"balancer", 0}).value()}, {50, std::chrono::seconds(20)}};
  std::size_t refused = 0;
  TaskScope scope;

  Task<> count_refusal(std::string peer, Bytes query) {
    const auto response = co_await upstream.ask(std::move(peer), std::move(query));
    if (response && balancer::is_overloaded(*response)) ++refused;
  }
  void send(const std::string& address, const Query& query, int connections = 1) {
    for (int port = 0; port < connections; ++port)
      scope.spawn(count_refusal(address + ":" + std::to_string(port), codec::encode(query)));
    executor.advance(std::chrono::milliseconds(10));
  }
};

TEST_F(UpstreamTest, a_flood_is_refused_and_others_reach_the_balancer_on_another_connection) {
  send("10.0.0.1", QueryAccount{Uid::genesis(0), {}}, 60);
  const net::ConnectionId flooded = received.back().connection;
  send("10.0.0.2", QueryAccount{Uid::genesis(0), {}}, 20);
  send("10.0.0.1", QueryNetwork{});
  EXPECT_EQ(refused, 10U);
  ASSERT_EQ(received.size(), 71U);
  for (std::size_t i = 50; i < received.size(); ++i) EXPECT_NE(received[i].connection, flooded) << i;
}

TEST_F(UpstreamTest, a_light_query_is_retried_for_a_bounded_time) {
  send("10.0.0.1", QueryNetwork{});
  for (std::size_t attempt = 0; attempt < 8; ++attempt) {
    ASSERT_EQ(received.size(), attempt + 1);
    server.respond(received.back().connection, received.back().id, codec::encode(Answer(Refused{Overloaded{}})));
    executor.advance(std::chrono::seconds(1));
  }
  EXPECT_EQ(refused, 1U);
}

TEST_F(UpstreamTest, a_page_overtakes_the_backlog_of_another_address) {
  send("10.0.0.1", QueryReceived{Uid::genesis(0), 0, 1}, 40);
  const Query wanted = QueryReceived{Uid::genesis(1), 0, 1};
  send("10.0.0.2", wanted);
  ASSERT_EQ(received.size(), 4U);
  for (std::size_t i = 0; i < 2; ++i) server.respond(received[i].connection, received[i].id, {});
  executor.advance(std::chrono::milliseconds(10));
  EXPECT_EQ(received.back().query, codec::encode(wanted));
}

TEST_F(UpstreamTest, waiting_queries_for_epochs_share_a_call_that_is_sent_after_them) {
  send("10.0.0.1", AskEpochs{Epoch(1)}, 40);
  send("10.0.0.2", AskEpochs{Epoch(1)}, 4);
  send("10.0.0.3", AskEpochs{Epoch(2)});
  ASSERT_EQ(received.size(), 32U);
  for (std::size_t i = 0; i < 32; ++i) server.respond(received[i].connection, received[i].id, {});
  executor.advance(std::chrono::milliseconds(10));
  ASSERT_EQ(received.size(), 34U);
  EXPECT_EQ(upstream.in_flight(), 13U);
  send("10.0.0.2", AskEpochs{Epoch(1)});
  ASSERT_EQ(received.size(), 35U);
  for (std::size_t i = 32; i < 34; ++i) server.respond(received[i].connection, received[i].id, {});
  executor.advance(std::chrono::milliseconds(10));
  EXPECT_EQ(upstream.in_flight(), 1U);
  EXPECT_EQ(refused, 0U);
}

TEST_F(UpstreamTest, a_query_that_is_refused_among_heavy_flows_is_retried_once_among_light_ones) {
  send("10.0.0.1", QueryAccount{Uid::genesis(0), {}}, 9);
  for (const std::size_t expected : {0U, 1U}) {
    server.respond(received.back().connection, received.back().id, codec::encode(Answer(Refused{Overloaded{}})));
    executor.advance(std::chrono::milliseconds(10));
    EXPECT_EQ(refused, expected);
    EXPECT_EQ(received.back().connection, received.front().connection);
  }
}

}  // namespace
}  // namespace zef::gateway
