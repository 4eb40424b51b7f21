// A worker knows why it cannot do its job, and a process that could never do it does not replace one that does.
#include "worker/health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ledger/ownership/fencing.h"
#include "protocol/refusal_prefixes.h"
#include "store/errors.h"
#include "store/forwarding_store.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class MoodyKey final : public crypto::Signer {
 public:
  enum class Mood { signs, refuses, hangs, forges };
  explicit MoodyKey(const crypto::SigningKey& key) : key_(key) {}
  [[nodiscard]] const PublicKey& public_key() const override { return key_.public_key(); }
  void request(ByteView message, Signed then) const override {
    ++requests;
    if (mood == Mood::hangs) return hanging.push_back(std::move(then));
    if (mood == Mood::refuses) return then(fail(ErrorKind::unavailable, "the token was removed"));
    key_.request(mood == Mood::forges ? message.first(1) : message, std::move(then));
  }
  Mood mood = Mood::signs;
  mutable std::size_t requests = 0;
  mutable std::vector<Signed> hanging;

 private:
  const crypto::SigningKey& key_;
};

class WalRefusingStore final : public store::ForwardingStore {
 public:
  using ForwardingStore::ForwardingStore;
  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    if (refuses && key.contains("/log/")) co_return store::store_fail(store::StoreErrorKind::denied, "access denied");
    co_return co_await ForwardingStore::put_if_absent(std::move(key), std::move(bytes));
  }
  bool refuses = false;
};

struct HealthTest : ::testing::Test {
  Result<void> start(net::Transport& internal) {
    options.name = "w0";
    options.client_address = options.internal_address = {"127.0.0.1", 0};
    options.predecessor_wait = seconds(2);
    worker = std::make_unique<Worker>(Worker::World{executor, rng, store, *transport, internal}, net.genesis(), key,
                                      options);
    return executor.run_until(worker->start());
  }
  Result<void> start() { return start(*transport); }
  Task<std::string> test_store() const { co_return outage; }
  static std::vector<std::string> causes(const std::vector<WorkerFault>& faults) {
    std::vector<std::string> all;
    for (const WorkerFault& fault : faults) all.push_back(fault.cause);
    return all;
  }
  WorkerHealth ask_health(std::uint64_t fresh_ms) {
    net::RpcClient client(executor, *transport, worker->internal_address());
    return decode_answer<WorkerHealth>(
               executor.run_until(client.call(codec::encode(PeerRequest(AskHealth{fresh_ms})), seconds(5))))
        .value();
  }
  // Leaves the query unanswered if the worker cannot respond within that time.
  void send_order(Duration wait) {
    net::RpcClient client(executor, *transport, worker->client_address());
    const Query order = SubmitOrder{net.order(alice.next(pay(net.uid(1), 10)), alice.key())};
    (void)executor.run_until(client.call(codec::encode(order), wait));
  }
  void expect_refusal(const Result<void>& started, const std::string& why) {
    ASSERT_FALSE(started);
    EXPECT_EQ(started.error().kind, ErrorKind::refused);
    EXPECT_THAT(started.error().message, HasSubstr(why));
    EXPECT_TRUE(executor.run_until(ledger::check_active(store, validator.find("w0")->id())));
    EXPECT_FALSE(executor.run_until(ledger::check_active(store, worker->id())));
  }

  protocol::testing::TestNetwork net{protocol::testing::TestNetworkOptions{.validators = 4, .accounts = 16}};
  testing::TestValidator validator{net, {"w0"}, 0};
  zef::testing::ManualExecutor& executor = validator.executor();
  zef::testing::SeededRng rng{12};
  std::unique_ptr<store::ObjectStore> bucket = store::make_memory_store(executor, validator.bucket());
  WalRefusingStore store{*bucket};
  std::unique_ptr<net::Transport> transport = validator.transport().transport();
  net::testing::MemoryNetwork elsewhere{executor};
  std::unique_ptr<net::Transport> foreign = elsewhere.transport();
  MoodyKey key{net.validator_key(0)};
  std::string outage;
  WorkerOptions options;
  std::unique_ptr<Worker> worker;
  Chain alice{net, 0};
};

TEST_F(HealthTest, a_wal_write_clears_a_fault_of_the_anchor_only_if_that_works_again) {
  options.store_error = [this] { return test_store(); };
  ASSERT_TRUE(start());
  outage = "the anchor: the store accepts no writes";
  EXPECT_THAT(causes(ask_health(0).faults), ElementsAre("store"));
  const ledger::Slot slots = worker->slots_confirmed();
  send_order(seconds(5));
  ASSERT_GT(worker->slots_confirmed(), slots);
  EXPECT_THAT(causes(worker->faults()), ElementsAre("store"));
  outage.clear();
  executor.advance(seconds(1));
  alice = Chain(net, 2);
  send_order(seconds(5));
  EXPECT_THAT(worker->faults(), IsEmpty());
}

TEST_F(HealthTest, signs_only_when_asked_and_not_after_recent_work) {
  ASSERT_TRUE(start());
  executor.advance(seconds(600));
  EXPECT_THAT(ask_health(UINT64_MAX).faults, IsEmpty());
  EXPECT_EQ(key.requests, 0U);
  EXPECT_THAT(ask_health(30'000).faults, IsEmpty());
  EXPECT_THAT(ask_health(30'000).faults, IsEmpty());
  EXPECT_EQ(key.requests, 1U);
  EXPECT_EQ(ask_health(0).worker, worker->id());
  EXPECT_EQ(key.requests, 2U);
}

TEST_F(HealthTest, names_a_key_that_refuses_or_signs_wrongly_until_it_works_again) {
  ASSERT_TRUE(start());
  for (const auto& [mood, detail] : {std::pair(MoodyKey::Mood::refuses, "the token was removed"),
                                     std::pair(MoodyKey::Mood::forges, "does not match")}) {
    key.mood = mood;
    const WorkerHealth health = ask_health(0);
    ASSERT_THAT(causes(health.faults), ElementsAre("signer"));
    EXPECT_THAT(health.faults[0].detail, HasSubstr(detail));
    key.mood = MoodyKey::Mood::signs;
    EXPECT_THAT(ask_health(30'000).faults, IsEmpty());
  }
}

TEST_F(HealthTest, a_hung_key_is_a_fault_and_gets_one_test_at_a_time) {
  ASSERT_TRUE(start());
  key.mood = MoodyKey::Mood::hangs;
  send_order(seconds(4));
  EXPECT_THAT(causes(worker->faults()), ElementsAre("signer"));
  for (int i = 0; i < 3; ++i) EXPECT_THAT(causes(ask_health(0).faults), ElementsAre("signer"));
  EXPECT_EQ(key.requests, 2U);
}

TEST_F(HealthTest, a_store_that_refuses_only_the_wal_is_a_fault) {
  ASSERT_TRUE(start());
  store.refuses = true;
  send_order(seconds(6));
  EXPECT_THAT(causes(worker->faults()), ElementsAre("store"));
  store.refuses = false;
  executor.advance(seconds(6));
  EXPECT_THAT(worker->faults(), IsEmpty());
}

TEST_F(HealthTest, lost_votes_stop_all_workers_at_once_and_orders_get_the_cause) {
  testing::TestValidator two(net, {"w0", "w1"}, 0);
  two.start_all();
  two.executor().advance(seconds(3));
  (void)two.ask(SubmitProof{net.proof(alice.next(pay(net.uid(1), 10)))});  // with a vote that its store lacks
  two.executor().advance(seconds(1));
  for (const char* name : {"w0", "w1"}) EXPECT_THAT(causes(two.find(name)->faults()), ElementsAre("lost_votes"));
  const Answer answer = two.ask(SubmitOrder{net.order(alice.next(pay(net.uid(1), 10)), alice.key())});
  const std::string& why = std::get<Unavailable>(std::get<Refused>(answer).why).why;
  EXPECT_TRUE(why.starts_with(protocol::permanent_refusal_prefix));
  EXPECT_THAT(why, HasSubstr("lost votes"));
}

TEST_F(HealthTest, a_process_that_could_never_serve_does_not_seal_the_running_worker) {
  validator.start("w0");
  expect_refusal(start(*foreign), "--tls");
  options.internal_advertised = {"127.0.0.1", 1};
  expect_refusal(start(), "--internal-advertise");
  options.client_advertised = std::exchange(options.internal_advertised, {});
  expect_refusal(start(), "--advertise");
  options.client_advertised = {};
  key.mood = MoodyKey::Mood::refuses;
  expect_refusal(start(), "the token was removed");

  key.mood = MoodyKey::Mood::signs;
  ASSERT_TRUE(start());
  EXPECT_EQ(worker->shard_count(), shard_count);
}

TEST_F(HealthTest, a_dead_worker_is_replaced_without_a_check) {
  validator.start("w0");
  validator.crash("w0");
  ASSERT_TRUE(start(*foreign));
  EXPECT_EQ(key.requests, 0U);
}

}  // namespace
}  // namespace zef::worker
