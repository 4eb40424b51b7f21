// How a balancer shares a worker among clients. The worker responds only when the test makes it.
#include <gtest/gtest.h>

#include <deque>

#include "balancer/balancer.h"
#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/balancer_calls.h"
#include "net/testing/memory_transport.h"
#include "store/memory_store.h"

namespace zef::balancer {
namespace {

using namespace protocol;

struct Fairness : ::testing::Test {
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  net::testing::MemoryNetwork network{executor};
  std::unique_ptr<net::Transport> transport = network.transport();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor);
  std::deque<std::pair<net::ConnectionId, std::uint64_t>> at_worker;
  net::RpcServer worker{
      executor, *transport, {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView query) {
        if (!ledger::decode_addressee(query)) at_worker.emplace_back(c, id);
      }}};
  Balancer balancer{executor,
                    rng,
                    *store,
                    *transport,
                    {.address = {"127.0.0.1", 0},
                     .directory = {},
                     .admission = {.room_min = 100, .room_max = 100, .bytes_max = 100'000},
                     .retried_max = 100,
                     .local = [] { return std::optional<Refusal>(); }}};
  net::Address address = balancer.start().value();
  std::deque<net::RpcClient> clients;
  const Uid account = Uid::genesis(0);

  Fairness() {
    ledger::WorkerHead head;
    head.client_address = net::to_string(worker.listen({"127.0.0.1", 0}).value());
    balancer.route_all_to(head);
  }
  // Sends on a new connection; returns how many queries were not refused.
  std::size_t send(const Query& query, std::size_t count) {
    net::RpcClient& client = clients.emplace_back(executor, *transport, address);
    for (std::size_t i = 0; i < count; ++i)
      client.call(codec::encode(query), std::chrono::hours(1), [](const Result<Bytes>&) {});
    executor.advance(std::chrono::milliseconds(1));
    return client.outstanding();
  }
  void respond(std::size_t bytes) {
    for (const auto& [connection, id] : std::exchange(at_worker, {})) worker.respond(connection, id, Bytes(bytes, 1));
    executor.advance(std::chrono::milliseconds(1));
  }
  void expect_heaviest_refused() {
    const Query query = QueryAccount{account, {}};
    EXPECT_EQ(send(query, 200), 100U);
    EXPECT_EQ(send(query, 200), 50U);
    for (int i = 0; i < 100; ++i) send(query, 10);
    EXPECT_EQ(send(query, 2), 1U);
  }
};

TEST_F(Fairness, admission_refuses_the_heaviest_connections) { expect_heaviest_refused(); }

TEST_F(Fairness, the_retry_queue_refuses_the_heaviest_connections) {
  balancer.route_all_to(std::nullopt);
  expect_heaviest_refused();
}

TEST_F(Fairness, admission_counts_the_bytes_of_responses) {
  const Query query = AskStanding{account, first_epoch, {}};
  EXPECT_EQ(send(query, 200), 20U);
  respond(20'000);
  EXPECT_EQ(send(query, 200), 5U);
}

TEST_F(Fairness, pages_of_many_connections_wait_at_the_balancer_and_take_turns) {
  const Query page = QueryExecuted{account, {}, 256};
  for (int i = 0; i < 12; ++i) ASSERT_EQ(send(page, 100), 100U);
  send(page, 1);
  EXPECT_EQ(at_worker.size(), 16U);
  respond(100);
  respond(100);
  EXPECT_EQ(clients.back().outstanding(), 0U);
  respond(100'000);
  EXPECT_EQ(at_worker.size(), 1U) << "large pages get fewer slots";
}

TEST_F(Fairness, large_queries_of_one_address_fill_neither_the_memory_nor_the_worker) {
  Bytes junk(16U << 10);
  junk.front() = static_cast<std::uint8_t>(Query(ShowEpochs{}).index());
  for (int i = 0; i < 200; ++i) {
    net::RpcClient& client = clients.emplace_back(executor, *transport, address);
    for (int k = 0; k < 64; ++k) client.call(junk, std::chrono::hours(1), [](const Result<Bytes>&) {});
    executor.advance(std::chrono::milliseconds(1));
  }
  EXPECT_LT(balancer.metrics().held_bytes, 80U << 20);
  EXPECT_LE(at_worker.size(), 8U);
  EXPECT_EQ(send(AskEpochs{}, 1), 1U);
}

TEST_F(Fairness, a_short_order_does_not_queue_behind_long_ones) {
  Transfer transfer;
  transfer.payments.resize(256, {Account{account}, Amount(1), {}});
  const Query long_order = SubmitOrder{{.request = {.account = account, .operation = transfer}}};
  send(long_order, 10);
  respond(8000);
  for (int i = 0; i < 60; ++i) send(long_order, 1);
  const std::size_t before = at_worker.size();
  ASSERT_LT(before, 60U);
  send(SubmitOrder{{.request = {.account = account, .operation = Skip{}}}}, 1);
  EXPECT_EQ(at_worker.size(), before + 1);
}

TEST_F(Fairness, listings_wait_in_the_queue_of_their_client) {
  for (const Query& query :
       {Query(AskEpochs{}), Query(QueryInstance{account}), Query(QueryBehind{}), Query(QueryBound{})}) {
    at_worker.clear();
    EXPECT_EQ(send(query, 200), 200U) << query.index();
    EXPECT_EQ(at_worker.size(), 32U) << query.index();
  }
}

}  // namespace
}  // namespace zef::balancer
