// Large responses neither close their connection nor keep its memory.
#include <gtest/gtest.h>
#include <malloc.h>

#include <list>

#include "base/testing/manual_executor.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/rpc.h"
#include "net/rpc_frame.h"
#include "net/testing/memory_transport.h"

namespace zef::net {
namespace {

struct LargeResponses : ::testing::Test {
  zef::testing::ManualExecutor executor;
  testing::MemoryNetwork network{executor};
  std::unique_ptr<Transport> transport = network.transport();
  RpcServer server{
      executor,
      *transport,
      {.on_call = [this](
                      ConnectionId connection, std::uint64_t id,
                      ByteView size) { server.respond(connection, id, Bytes(std::stoul(std::string(as_text(size))))); },
       .refusal_body = [](const Error& why) { return Bytes(why.kind == ErrorKind::unavailable ? busy : too_long); }},
      {.limits = {.frame_bytes_max = 5008, .queued_bytes_max = 32'000}, .held_bytes_max = 6000}};
  RpcClient client{executor, *transport, server.listen({"server", 0}).value()};

  using Sizes = std::vector<std::size_t>;
  static constexpr std::size_t closed = 0, busy = 1, too_long = 2;
  Sizes ask(const Sizes& wanted) {
    Sizes got;
    for (const std::size_t size : wanted)
      client.call(as_bytes(std::to_string(size)), std::chrono::seconds(1),
                  [&got](const Result<Bytes>& response) { got.push_back(response ? response->size() : closed); });
    executor.run_while_not([&] { return got.size() == wanted.size(); });
    return got;
  }
};

TEST_F(LargeResponses, one_beyond_the_frame_is_refused_alone) { EXPECT_EQ(ask({5001, 5000}), (Sizes{too_long, 5000})); }

TEST_F(LargeResponses, a_long_queue_refuses_them_and_still_takes_small_ones) {
  EXPECT_EQ(ask({5000, 5000, 1025, 1024}), (Sizes{5000, 5000, busy, 1024}));
  EXPECT_EQ(ask(Sizes(100, 1000)).back(), busy);
  EXPECT_EQ(ask({5000}), Sizes{5000});
}

TEST_F(LargeResponses, the_memory_limit_closes_a_connection_that_never_reads_before_a_larger_one_that_does) {
  const auto connect = [&] {
    std::unique_ptr<Connection> made;
    transport->connect(client.address(), {}, [&](auto connection) { made = std::move(connection).value(); });
    executor.run_while_not([&] { return made != nullptr; });
    made->start({});
    return made;
  };
  const auto send = [&](Connection& connection, std::string_view size) {
    Bytes frame;
    write_rpc_frame(frame, 1, as_bytes(size));
    connection.send(frame);
    executor.advance(std::chrono::milliseconds(100));
  };
  const auto deaf = connect();
  const auto gateway = connect();
  deaf->pause_reading();
  send(*deaf, "2000");
  send(*gateway, "1000");
  gateway->pause_reading();
  send(*gateway, "5000");
  EXPECT_EQ(server.connections(), 1U);
  EXPECT_GE(server.unsent_bytes(ConnectionId{2}), 5000U);
}

TEST_F(LargeResponses, trigger_the_memory_check_without_another_read) {
  std::unique_ptr<Connection> stalled;
  transport->connect(client.address(), {}, [&](auto connection) { stalled = std::move(connection).value(); });
  executor.run_while_not([&] { return stalled != nullptr; });
  stalled->start({});
  stalled->pause_reading();
  Bytes frame;
  write_rpc_frame(frame, 1, as_bytes("5000"));
  for (const std::size_t connections_left : {1U, 0U}) {
    stalled->send(frame);
    executor.advance(std::chrono::milliseconds(10));
    EXPECT_EQ(server.connections(), connections_left);
  }
}

TEST(IdleConnections, do_not_keep_the_memory_of_their_responses) {
  Loop loop;
  const auto tcp = make_tcp_transport(loop);
  RpcServer server(loop, *tcp, {.on_call = [&](ConnectionId c, std::uint64_t id, ByteView) {
                     server.respond(c, id, Bytes(100'000));
                   }});
  const Address address = server.listen({"127.0.0.1", 0}).value();
  const std::size_t before = mallinfo2().uordblks;
  std::list<RpcClient> clients;
  while (clients.size() < 100)
    ASSERT_TRUE(run_flow(loop, clients.emplace_back(loop, *tcp, address).call(Bytes(), std::chrono::minutes(1))));
  EXPECT_LT(mallinfo2().uordblks, before + clients.size() * 50'000);
}

}  // namespace
}  // namespace zef::net
