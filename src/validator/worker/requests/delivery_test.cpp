#include "worker/requests/delivery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/identity/store_identity.h"
#include "ledger/ownership/takeover.h"
#include "net/testing/memory_transport.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::TestNetwork;
using protocol::testing::TestNetworkOptions;
using std::chrono::milliseconds;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// Deliveries of the worker w0, whose log is always durable, and what the worker w1 is sent, which answers as the test
// says. Accounts [near] and [payer] are w0's, [far] is w1's, all in shards of their own.
class DeliveryTest : public ::testing::Test {
 protected:
  DeliveryTest() {
    ZEF_CHECK(run(ledger::initialise_store(*store, rng, ledger::StoreIdentity{}, {"w0", "w1"})));
    const auto address = other.listen({"127.0.0.1", 0});
    ZEF_CHECK(address);
    other_address = *address;
    for (const char* name : {"w0", "w1"}) {
      ledger::WorkerIdentity self{
          .id = {}, .name = name, .client_address = "", .internal_address = to_string(*address)};
      rng.fill(self.id.bytes);
      ZEF_CHECK(run(ledger::begin_worker(executor, *store, rng, self)));
    }
    directory.start();
    executor.advance(milliseconds(1));
    ZEF_CHECK(directory.known());

    payer = account_between(0, 512, {});
    near = account_between(0, 512, {payer});
    far = account_between(512, shard_count, {});
    chain.emplace(net, payer);
    const auto accounts = shard::genesis_by_shard(net.genesis());
    for (const std::uint64_t account : {payer, near}) {
      const ShardId id = shard_with(account);
      shards.add(id, {shard::Shard(id, net.network()), 1}).shard.apply_genesis(net.genesis(), accounts[id.value()]);
    }
  }

  template <class T>
  T run(Task<T> task) {
    return executor.run_until(std::move(task));
  }
  [[nodiscard]] ShardId shard_with(std::uint64_t account) const { return shard_of(net.uid(account)); }
  std::uint64_t account_between(std::size_t first, std::size_t end, std::vector<std::uint64_t> others) {
    for (std::uint64_t i = 0; i < net.genesis().accounts.size(); ++i) {
      const ShardId id = shard_with(i);
      if (id.value() >= first && id.value() < end &&
          std::ranges::none_of(others, [&](std::uint64_t one) { return shard_with(one) == id; }))
        return i;
    }
    ZEF_CHECK(false && "too few accounts");
  }

  void pay(std::uint64_t recipient) {
    const auto paid = shards.find(shard_with(payer))
                          ->shard.execute(net.verified(chain->proof(protocol::testing::pay(net.uid(recipient), 10))));
    ZEF_CHECK(!paid.records.empty());
    delivery.touch(shard_with(payer));
  }
  // What a turn of the worker does about deliveries; how many were acknowledged.
  std::size_t turn() {
    std::size_t acknowledged = 0;
    for (const DeliveryResult& result : std::exchange(results, {})) acknowledged += delivery.settle(result).size();
    delivery.queue(0);
    release();
    return acknowledged;
  }
  void release() {
    releases.release(0, [this](const Release& item) { delivery.leave(std::get<EffectsOut>(item), linger); });
    executor.run_until_idle();
  }
  [[nodiscard]] std::uint64_t waiting() { return shards.find(shard_with(payer))->shard.totals().effects_waiting; }

  void on_call(net::ConnectionId connection, std::uint64_t id, ByteView body) {
    const auto request = codec::decode<PeerRequest>(body);
    ZEF_CHECK(request);
    ++messages;
    DeliveryResults answers;
    for (const shard::EffectBatch& batch : std::get<DeliverEffects>(*request).batches) {
      received.push_back(batch);
      answers.results.push_back({batch.source, batch.destination, NotMine{}});
      if (accepts) answers.results.back().result = EffectsAccepted{batch.first + batch.effects.size()};
    }
    other.respond(connection, id, codec::encode(answers));
  }

  TestNetwork net{TestNetworkOptions{.accounts = 16}};
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor);
  net::testing::MemoryNetwork wires{executor};
  std::unique_ptr<net::Transport> transport = wires.transport();
  bool accepts = true;
  Duration linger = Duration::zero();
  std::size_t messages = 0;
  std::vector<shard::EffectBatch> received;  // by w1
  net::RpcServer other{executor,
                       *transport,
                       {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView b) { on_call(c, id, b); },
                        .on_batch_end = {},
                        .on_opened = {},
                        .on_closed = {},
                        .on_drained = {},
                        .refusal_body = {}}};
  net::Address other_address;
  ledger::Directory directory{executor, *store, {}};
  ShardTable shards;
  ReleaseQueue releases;
  std::vector<DeliveryResult> results;  // for the next turn
  EffectDelivery delivery{{executor, *transport, directory, net.network(), shards, releases},
                          {.on_work = [this] { ++turns_wanted; },
                           .on_result = [this](DeliveryResult result) { results.push_back(std::move(result)); }},
                          {.peers = {}, .retry_delay = milliseconds(200)}};
  std::size_t turns_wanted = 0;
  std::uint64_t payer = 0, near = 0, far = 0;
  std::optional<Chain> chain;
};

TEST_F(DeliveryTest, sends_effects_to_the_worker_of_their_shard_and_drops_them_when_it_has_them) {
  pay(far);
  EXPECT_EQ(turn(), 0U);
  ASSERT_THAT(received, SizeIs(1));
  EXPECT_EQ(received[0].source, shard_with(payer));
  EXPECT_EQ(received[0].destination, shard_with(far));
  EXPECT_THAT(received[0].effects, SizeIs(1));
  EXPECT_EQ(waiting(), 1U);
  EXPECT_EQ(turn(), 1U);
  EXPECT_EQ(waiting(), 0U);
  EXPECT_FALSE(delivery.has_work());
  EXPECT_THAT(received, SizeIs(1));
}

TEST_F(DeliveryTest, sends_one_batch_at_a_time_from_one_shard_to_another) {
  pay(far);
  delivery.queue(0);
  pay(far);
  delivery.queue(0);
  EXPECT_EQ(releases.size(), 1U);
  release();
  ASSERT_THAT(received, SizeIs(1));
  EXPECT_THAT(received[0].effects, SizeIs(1)) << "the second payment may not be durable yet";
  EXPECT_EQ(turn(), 1U);
  ASSERT_THAT(received, SizeIs(2));
  EXPECT_EQ(received[1].first, 1U);
}

TEST_F(DeliveryTest, lingering_batches_share_a_message) {
  linger = milliseconds(20);
  pay(far);
  turn();
  executor.advance(milliseconds(19));
  pay(account_between(512, shard_count, {far}));
  turn();
  EXPECT_THAT(received, IsEmpty());
  executor.advance(milliseconds(1));
  EXPECT_THAT(received, SizeIs(2));
  EXPECT_EQ(messages, 1U);
}

TEST_F(DeliveryTest, a_batch_with_effects_behind_it_neither_lingers_nor_has_its_acknowledgement_deferred) {
  linger = milliseconds(20);
  pay(far);
  delivery.queue(0);
  pay(far);
  release();
  ASSERT_THAT(results, SizeIs(1));
  EXPECT_TRUE(delivery.holds_up_effects(results[0]));
  turn();
  executor.advance(linger);
  ASSERT_THAT(results, SizeIs(1));
  EXPECT_FALSE(delivery.holds_up_effects(results[0]));
}

TEST_F(DeliveryTest, sends_again_what_the_other_worker_did_not_take_with_what_came_later) {
  accepts = false;
  pay(far);
  turn();
  EXPECT_EQ(turn(), 0U) << "it was refused";
  pay(far);
  turn();
  executor.advance(milliseconds(199));
  EXPECT_THAT(received, SizeIs(1)) << "not at once";
  EXPECT_EQ(turns_wanted, 0U);

  accepts = true;
  executor.advance(milliseconds(1));
  EXPECT_EQ(turns_wanted, 1U);
  EXPECT_TRUE(delivery.has_work());
  turn();
  ASSERT_THAT(received, SizeIs(2));
  EXPECT_EQ(received[1].first, 0U);
  EXPECT_THAT(received[1].effects, SizeIs(2));
  EXPECT_EQ(turn(), 1U);
  EXPECT_EQ(waiting(), 0U);
}

TEST_F(DeliveryTest, sends_again_what_was_lost_with_the_connection) {
  wires.deny(other_address);
  pay(far);
  turn();
  EXPECT_THAT(received, IsEmpty());
  EXPECT_THAT(results, IsEmpty());
  wires.deny(other_address, false);
  executor.advance(milliseconds(200));
  EXPECT_EQ(turns_wanted, 1U);
  turn();
  EXPECT_THAT(received, SizeIs(1));
}

TEST_F(DeliveryTest, takes_effects_for_a_shard_of_the_same_worker_without_waiting_for_the_log) {
  pay(near);
  turn();
  EXPECT_EQ(turns_wanted, 0U) << "it did not pass through the release queue";
  const auto own = delivery.take_own();
  ASSERT_THAT(own, SizeIs(1));
  EXPECT_EQ(own[0].source(), shard_with(payer));
  EXPECT_EQ(own[0].destination(), shard_with(near));
  EXPECT_THAT(own[0].effects(), SizeIs(1));
  EXPECT_FALSE(delivery.has_work());
  results.push_back({own[0].source(), own[0].destination(), EffectsAccepted{1}});
  EXPECT_EQ(turn(), 1U);
  EXPECT_EQ(waiting(), 0U);
  EXPECT_THAT(received, IsEmpty());
}

TEST_F(DeliveryTest, asks_again_later_after_an_acknowledgement_of_nothing) {
  pay(near);
  turn();
  ASSERT_THAT(delivery.take_own(), SizeIs(1));
  results.push_back({shard_with(payer), shard_with(near), EffectsAccepted{0}});
  EXPECT_EQ(turn(), 0U);
  EXPECT_FALSE(delivery.has_work());
  executor.advance(milliseconds(200));
  turn();
  EXPECT_THAT(delivery.take_own(), SizeIs(1));
}

TEST_F(DeliveryTest, drops_what_waits_when_its_shard_leaves_and_sends_it_when_the_shard_comes_back) {
  const ShardId source = shard_with(payer);
  pay(far);
  delivery.queue(0);
  pay(near);
  ServedShard gone = shards.remove(source);
  delivery.forget(source);
  EXPECT_FALSE(delivery.has_work());
  release();
  EXPECT_THAT(received, IsEmpty());
  results.push_back({source, shard_with(far), EffectsAccepted{1}});
  EXPECT_EQ(turn(), 0U) << "whoever has the shard now is told, too";

  shards.add(source, std::move(gone));
  delivery.touch(source);
  turn();
  ASSERT_THAT(received, SizeIs(1));
  EXPECT_EQ(received[0].first, 0U);
  EXPECT_THAT(delivery.take_own(), SizeIs(1));
}

TEST_F(DeliveryTest, sends_effects_on_to_the_worker_that_has_taken_their_shard) {
  pay(near);
  turn();
  ASSERT_TRUE(delivery.has_work());
  (void)shards.remove(shard_with(near));
  const auto own = delivery.take_own();
  ASSERT_THAT(own, SizeIs(1)) << "they find nobody in this turn";
  results.push_back({own[0].source(), own[0].destination(), NotMine{}});
  turn();
  executor.advance(milliseconds(200));
  turn();
  ASSERT_THAT(received, SizeIs(1)) << "the map names a worker for it";
  EXPECT_EQ(received[0].destination, shard_with(near));
}

}  // namespace
}  // namespace zef::worker
