// A worker that is frozen, replaced and woken must leave nothing in the stores that harms its validator (Z1 and Z2).
#include <gtest/gtest.h>

#include "audit/testing/local_audit.h"
#include "store/forwarding_store.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using std::chrono::hours;
using std::chrono::seconds;

// While `frozen` matches the key of a read, the result is held back: the reader pauses with what it has just read.
class FreezingStore final : public store::ForwardingStore {
 public:
  using Frozen = std::function<bool(const std::string& key)>;
  FreezingStore(std::unique_ptr<store::ObjectStore> inner, Executor& executor, const Frozen& frozen)
      : ForwardingStore(*inner), owned_(std::move(inner)), executor_(executor), frozen_(frozen) {}

  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    auto got = co_await owned_->get(key, range);
    while (frozen_ && frozen_(key)) co_await sleep_for(executor_, std::chrono::milliseconds(10));
    co_return got;
  }

 private:
  std::unique_ptr<store::ObjectStore> owned_;
  Executor& executor_;
  const Frozen& frozen_;
};

struct ZombieTest : ::testing::Test {
  // The worker polls neither the map nor its head by itself, so only the rule under test can stop it.
  void start_zombie() {
    const WorkerOptions usual = validator.options();
    WorkerOptions& options = validator.options();
    options.directory.period = options.moves.watch_period = options.fee_period = options.checkpoints.every = hours(1);
    validator.wrap_stores([this](std::unique_ptr<store::ObjectStore> inner) {
      return std::make_unique<FreezingStore>(std::move(inner), validator.executor(), frozen);
    });
    zombie = &validator.start("w0");
    validator.wrap_stores({});
    options = usual;
  }
  void replace_zombie() {
    process = validator.detach("w0");
    zombie->on_fatal([this](const Error& why) { stopped = why.kind; });
    validator.start("w0");
  }
  void execute(Chain& payer) {
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{certified(payer)})));
  }
  // With the vote of the worker that serves now.
  Proof certified(Chain& payer) {
    const Request request = payer.next(pay(net.uid(1), 10));
    EXPECT_TRUE(std::holds_alternative<Voted>(validator.ask(SubmitOrder{net.order(request, payer.key())})));
    return net.proof(request);
  }

  protocol::testing::TestNetwork net{protocol::testing::TestNetworkOptions{.validators = 4, .accounts = 16}};
  FreezingStore::Frozen frozen;
  testing::TestValidator validator{net, {"w0"}, 0};  // whose votes are in the certificates
  Chain alice{net, 0};
  Worker* zombie = nullptr;
  std::shared_ptr<void> process;
  std::optional<ErrorKind> stopped;
};

TEST_F(ZombieTest, does_not_take_its_successors_vote_for_a_lost_one) {
  start_zombie();
  frozen = [](const std::string&) { return true; };
  replace_zombie();
  const auto transport = validator.transport().transport();
  net::RpcClient balancer(validator.executor(), *transport, zombie->client_address());
  balancer.call(codec::encode(Query(SubmitProof{certified(alice)})), seconds(1), [](const Result<Bytes>&) {});
  validator.executor().advance(seconds(2));
  frozen = {};
  validator.executor().advance(seconds(120));

  EXPECT_EQ(stopped, ErrorKind::fenced);
  EXPECT_FALSE(zombie->metrics().lost_votes);
  EXPECT_FALSE(validator.bucket()->get("lost-votes", std::nullopt).value());
  Chain bob(net, 2);
  execute(bob);
}

TEST_F(ZombieTest, does_not_publish_old_books_over_its_successors) {
  std::map<std::string, std::shared_ptr<store::MemoryState>> buckets{
      {"certified", std::make_shared<store::MemoryState>()}, {"states", std::make_shared<store::MemoryState>()}};
  const auto open = [&](const std::string& url) {
    return std::shared_ptr<store::ObjectStore>(store::make_memory_store(validator.executor(), buckets.at(url)));
  };
  const auto heads = [&] { return buckets.at("certified")->list("heads/", "", 10'000).value().size(); };
  const auto store = store::make_memory_store(validator.executor(), validator.bucket());
  ASSERT_TRUE(validator.executor().run_until(ledger::write_public_urls(*store, {"certified", "states"})));
  validator.options().publication = {.every = seconds(5), .open = open};
  start_zombie();
  execute(alice);
  validator.executor().advance(seconds(6));
  frozen = [](const std::string&) { return true; };
  replace_zombie();
  execute(alice);
  validator.executor().advance(seconds(12));
  audit::testing::LocalAudit auditor(net, buckets.at("certified"), buckets.at("states"));
  ASSERT_TRUE(auditor.advance());
  ASSERT_EQ(auditor.statistics().requests, 2U);
  validator.crash("w0");  // so that any further head is the zombie's
  const std::size_t before = heads();

  frozen = {};
  validator.executor().advance(seconds(12));
  EXPECT_EQ(stopped, ErrorKind::fenced);
  EXPECT_EQ(heads(), before);
  ASSERT_TRUE(auditor.advance());
  EXPECT_EQ(auditor.faults(), "");
}

TEST_F(ZombieTest, a_worker_whose_head_is_gone_stops) {
  Worker& worker = validator.start("w0");
  worker.on_fatal([this](const Error& why) { stopped = why.kind; });
  const auto store = store::make_memory_store(validator.executor(), validator.bucket());
  ASSERT_TRUE(validator.executor().run_until(store->del(ledger::head_key(worker.id()))));
  validator.executor().advance(seconds(120));
  EXPECT_EQ(stopped, ErrorKind::fenced);
}

}  // namespace
}  // namespace zef::worker
