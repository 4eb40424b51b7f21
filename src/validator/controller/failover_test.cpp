// Real workers and a real controller on the manual clock and a store with latency: how soon shards are served again,
// what that costs, and pools.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "controller/controller.h"
#include "controller/fleet.h"
#include "ledger/map/roster.h"
#include "ledger/objects/objects.h"
#include "ledger/pool.h"
#include "store/faulty_store.h"
#include "store/metered_store.h"
#include "worker/testing/test_validator.h"

namespace zef::controller {
namespace {

using namespace std::chrono_literals;

class CountingDriver final : public Driver {
 public:
  int count = 0;
  Task<Result<int>> current() override { co_return count; }
  Task<Result<void>> set(int wanted) override {
    count = wanted;
    co_return Result<void>{};
  }
  Task<Result<void>> retire(std::string) override { co_return fail(ErrorKind::refused, "not in this test"); }
};

std::vector<std::string> numbered_names(std::size_t count) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < count; ++i) names.push_back(fmt::format("w{}", i));
  return names;
}

class Site {
 public:
  // A pool starts without workers.
  explicit Site(std::size_t workers, bool pool = false, bool controlled = true)
      : names(numbered_names(workers)),
        network({.accounts = 8 * workers}),
        validator(network, names),
        store_(slow(store::make_memory_store(executor, validator.bucket()))),
        fleet(executor, rng, *store_, *transport_, {.pool = pool}) {
    validator.wrap_stores([this](auto inner) { return slow(std::move(inner)); });
    validator.options().moves.successor_wait = 60s;
    if (pool) names.clear();
    for (const std::string& name : names) validator.start(name);
    driver.count = static_cast<int>(workers);
    if (controlled) control(pool);
    executor.advance(15s);
  }

  void control(bool pool) {
    ControllerOptions options{.pool = pool, .autoscaling = {.min = driver.count, .max = driver.count + 1}};
    options.placement.moves_per_worker = 64;
    controller.emplace(executor, rng, *store_, fleet, driver, std::move(options));
    fleet.start();
    controller->start();
  }

  std::string join(std::string name = "") {
    if (name.empty()) name = ledger::pool_worker_name(rng);
    EXPECT_TRUE(executor.run_until(ledger::join_roster(executor, *store_, rng, validator.start(name).id())));
    names.push_back(name);
    return name;
  }
  void kill(std::string name) {
    validator.crash(name);
    std::erase(names, name);
  }
  [[nodiscard]] std::size_t served() {
    std::size_t sum = 0;
    for (const std::string& name : names) sum += validator.find(name)->shard_count();
    return sum;
  }
  template <class Holds>
  Duration time_until(Holds holds) {
    const MonotonicTime begun = executor.now();
    while (!holds() && executor.now() - begun < 2min) executor.advance(10ms);
    return executor.now() - begun;
  }
  Duration time_until_served() {
    return time_until([this] { return served() == protocol::shard_count; });
  }
  [[nodiscard]] std::size_t active_heads() {
    std::set<WorkerId> sealed;
    const auto store = store::make_memory_store(executor, validator.bucket());
    return executor.run_until(ledger::active_workers(executor, *store, sealed)).value().size();
  }
  [[nodiscard]] std::uint64_t gets() const { return counter->metrics().get.requests; }
  // The index of an account that this worker serves.
  [[nodiscard]] std::optional<std::uint64_t> account_at(const std::string& name, std::uint64_t accounts) {
    for (std::uint64_t i = 0; i < accounts; ++i)
      if (validator.find(name)->serves(protocol::shard_of(network.uid(i)))) return i;
    return std::nullopt;
  }

  // One of the first workers loses the store, and gets an order that it cannot log.
  void cut_off(std::size_t worker) {
    paths.at(1 + worker)->fail_all(store::StoreError{store::StoreErrorKind::unavailable, "no route"});
    protocol::testing::Chain owner(network, account_at(names[worker], 8 * names.size()).value());
    net::RpcClient client(executor, *transport_, validator.find(names[worker])->client_address());
    const protocol::Query order = protocol::SubmitOrder{owner.order(protocol::Skip{})};
    EXPECT_FALSE(executor.run_until(client.call(codec::encode(order), 1s)));
  }

  std::vector<std::string> names;  // of those that run
  const protocol::testing::TestNetwork network;
  // Before the validator, whose workers use them.
  zef::testing::SeededRng rng{3};
  std::unique_ptr<store::MeteredStore> counter;
  std::vector<store::FaultyStore*> paths;  // to the store: the controller's, then those of the workers
  worker::testing::TestValidator validator;
  zef::testing::ManualExecutor& executor = validator.executor();

 private:
  // All processes share one meter.
  std::unique_ptr<store::ObjectStore> slow(std::unique_ptr<store::ObjectStore> inner) {
    if (!counter) counter = std::make_unique<store::MeteredStore>(std::move(inner), executor);
    auto path = std::make_unique<store::FaultyStore>(*counter, executor, rng,
                                                     store::FaultPlan{.delay_min = 30ms, .delay_max = 30ms});
    paths.push_back(path.get());
    return path;
  }
  std::unique_ptr<store::ObjectStore> store_;
  std::unique_ptr<net::Transport> transport_ = validator.transport().transport();

 public:
  Fleet fleet;
  CountingDriver driver;
  std::optional<Controller> controller;
};

Task<> drain_into(worker::Worker& worker, bool& done) {
  EXPECT_TRUE(co_await worker.drain());
  done = true;
}

TEST(Failover, takes_the_shards_of_a_worker_that_alone_has_lost_the_store) {
  Site site(3);
  site.cut_off(0);
  std::erase(site.names, "w0");
  const Duration took = site.time_until_served();
  EXPECT_GT(took, 15s);
  EXPECT_LT(took, 30s);
}

TEST(Failover, does_not_happen_when_all_workers_lose_the_store) {
  Site site(2);
  for (const std::size_t worker : {0, 1}) site.cut_off(worker);
  site.executor.advance(1min);
  for (store::FaultyStore* path : site.paths) path->fail_all(std::nullopt);
  site.executor.advance(1min);
  EXPECT_EQ(site.active_heads(), 2U);
}

TEST(Failover, takes_under_a_second_also_when_the_new_owners_fail) {
  Site site(4);
  for (const char* name : {"w0", "w1", "w2"}) {
    site.kill(name);
    const Duration took = site.time_until_served();
    RecordProperty(fmt::format("round_trips_{}", name), static_cast<int>(took / 30ms));
    EXPECT_LT(took, 1s) << name;
    site.executor.advance(4s);
  }
}

TEST(Failover, takes_few_round_trips) {
  for (const int new_owners : {1, 2}) {
    Site site(new_owners + 1);
    site.executor.advance(2min);
    site.kill("w0");
    const auto round_trips = static_cast<int>(site.time_until_served() / 30ms);
    RecordProperty(fmt::format("round_trips_{}", new_owners), round_trips);
    EXPECT_LE(round_trips, new_owners == 1 ? 22 : 24);
  }
}

TEST(Failover, blocked_shards_are_not_planned_to_move_but_leave_a_dead_owner) {
  Site site(3, /*pool=*/false, /*controlled=*/false);
  const std::string group = ledger::group_key(0);
  const Bytes old = site.validator.bucket()->get(group, std::nullopt).value()->bytes;
  site.validator.start("w0");
  site.executor.advance(2min);
  site.validator.bucket()->damage(group, old);
  site.validator.start("w0");
  site.control(false);
  site.executor.advance(1min);
  const WorkerId owner = site.fleet.map().entries[0].owner;
  EXPECT_EQ(site.served(), protocol::shard_count - ledger::group_size);
  EXPECT_TRUE(site.fleet.is_blocked(ShardId(0)));
  EXPECT_FALSE(site.fleet.is_blocked(ShardId(ledger::group_size)));
  site.kill(*std::ranges::find(site.names, owner, [&](const auto& name) { return site.validator.find(name)->id(); }));
  site.executor.advance(15s);
  EXPECT_NE(site.fleet.map().entries[0].owner, owner);
  EXPECT_EQ(site.served(), protocol::shard_count - ledger::group_size);
}

TEST(Failover, a_firewall_that_refuses_for_all_seals_nobody_sooner_than_silence) {
  Site site(3);
  for (const std::string& name : site.names)
    site.validator.transport().deny(site.validator.find(name)->internal_address());
  site.validator.transport().cut(site.validator.find("w1")->internal_address());  // the other connections stay
  site.executor.advance(1900ms);                                                  // its last report is 1 s old at most
  EXPECT_EQ(site.active_heads(), 3U);
  site.executor.advance(3s);
  EXPECT_EQ(site.active_heads(), 2U);
}

TEST(Failover, of_two_that_die_together_the_second_waits_for_its_silence) {
  Site site(4);
  site.kill("w1");
  site.kill("w2");
  site.executor.advance(1500ms);
  EXPECT_EQ(site.active_heads(), 3U);
  EXPECT_LT(site.time_until_served(), 3s);
}

// Every other worker has a credit for the dead one, and looks for its heir. The failover comes after 3 s.
std::uint64_t gets_during_a_crash(std::size_t workers) {
  Site site(workers, false, false);
  site.executor.advance(3min);  // until all know of those that started later
  const std::uint64_t payee = site.account_at("w0", 8 * workers).value();
  const std::uint64_t before = site.gets();
  site.kill("w0");
  std::vector<std::unique_ptr<net::RpcClient>> clients;
  const auto transport = site.validator.transport().transport();
  for (const std::string& name : site.names) {
    const auto payer = site.account_at(name, 8 * workers);
    if (!payer) continue;
    protocol::testing::Chain chain(site.network, *payer);
    const protocol::Query payment =
        protocol::SubmitProof{chain.proof(protocol::testing::pay(site.network.uid(payee), 1))};
    clients.push_back(
        std::make_unique<net::RpcClient>(site.executor, *transport, site.validator.find(name)->client_address()));
    clients.back()->call(codec::encode(payment), 5s, [](const Result<Bytes>&) {});
  }
  EXPECT_GE(clients.size(), workers * 3 / 4);
  site.executor.advance(3s);
  site.control(false);
  EXPECT_LT(site.time_until_served(), 5s);
  return site.gets() - before;
}

TEST(Failover, reads_of_the_map_grow_linearly_with_the_workers) {
  const std::uint64_t of_4 = gets_during_a_crash(4);
  RecordProperty("gets_of_4", static_cast<int>(of_4));
  for (const std::size_t workers : {16U, 64U}) {
    const std::uint64_t gets = gets_during_a_crash(workers);
    RecordProperty(fmt::format("gets_of_{}", workers), static_cast<int>(gets));
    EXPECT_LE(gets / workers, of_4 / 4) << workers;
  }
}

TEST(Failover, the_only_worker_serves_until_the_controller_has_started_a_successor) {
  Site site(1);
  bool drained = false;
  TaskScope scope;
  scope.spawn(drain_into(*site.validator.find("w0"), drained));
  EXPECT_LT(site.time_until([&] { return site.driver.count == 2; }), 10s);
  site.executor.advance(25s);  // a pod starts
  EXPECT_FALSE(drained);
  EXPECT_TRUE(site.validator.account(site.network.uid(0)).has_value());
  EXPECT_EQ(site.driver.count, 2);
  site.join("w1");
  EXPECT_LT(site.time_until([&] { return drained; }), 10s);
  EXPECT_EQ(site.validator.find("w1")->shard_count(), protocol::shard_count);
  EXPECT_EQ(site.controller->status().failovers_begun, 0U);
}

TEST(Pools, get_the_shards_of_a_fresh_store_and_are_never_scaled) {
  Site site(2, true);
  site.join();
  EXPECT_LT(site.time_until_served(), 4s);
  const std::string second = site.join();
  EXPECT_LT(site.time_until([&] { return site.validator.find(second)->shard_count() > 0; }), 5s);
  site.join();
  site.driver.count = 0;  // below the minimum
  site.executor.advance(20s);
  EXPECT_EQ(site.driver.count, 0);
  EXPECT_EQ(site.controller->status().wanted, 3);
}

TEST(Pools, workers_that_stop_together_drain_to_one_that_owns_nothing) {
  Site site(2, true);
  const std::string first = site.join();
  const std::string second = site.join();
  site.executor.advance(1min);
  site.controller.reset();
  const std::string third = site.join();
  std::array<bool, 2> drained{};
  TaskScope scope;
  scope.spawn(drain_into(*site.validator.find(first), drained[0]));
  scope.spawn(drain_into(*site.validator.find(second), drained[1]));
  EXPECT_LT(site.time_until([&] { return drained[0] && drained[1]; }), 10s);
  EXPECT_EQ(site.validator.find(third)->shard_count(), protocol::shard_count);
}

TEST(Pools, dead_names_do_not_accumulate) {
  Site site(1, true);
  site.join();
  site.executor.advance(10s);
  for (std::size_t i = 0; i < ledger::roster_size_max + 6; ++i) site.kill(site.join());
  site.executor.advance(1min);
  EXPECT_EQ(site.active_heads(), 1U);
  EXPECT_EQ(site.fleet.members().size(), 1U);
  EXPECT_EQ(site.served(), protocol::shard_count);
}

TEST(Pools, a_worker_whose_address_another_has_is_gone) {
  Site site(2);
  const ledger::WorkerIdentity dead{ledger::random_id<WorkerId>(site.rng), "w9", "",
                                    net::to_string(site.validator.find("w0")->internal_address())};
  const auto store = store::make_memory_store(site.executor, site.validator.bucket());
  ASSERT_TRUE(site.executor.run_until(ledger::begin_worker(site.executor, *store, site.rng, dead)));
  ASSERT_TRUE(site.executor.run_until(site.fleet.refresh()));
  ASSERT_EQ(site.fleet.gone().size(), 1U);
  EXPECT_EQ(site.fleet.gone().front().worker, dead.id);
  EXPECT_EQ(site.fleet.reports().size(), 2U);
  EXPECT_FALSE(site.executor.run_until(site.fleet.retire(dead.id, true)));
  EXPECT_FALSE(site.validator.find("w0")->report().retiring);
}

TEST(Pools, names_are_recognised_and_have_no_ordinal) {
  zef::testing::SeededRng rng(1);
  const std::string name = ledger::pool_worker_name(rng);
  EXPECT_TRUE(ledger::is_pool_worker(name));
  EXPECT_FALSE(ordinal_of(name).has_value());
  for (const char* other : {"pool", "pool-", "w0", "pool-abcdefghi1", "poolxabcdefghij", "pool-abcdefghijk"})
    EXPECT_FALSE(ledger::is_pool_worker(other)) << other;
}

}  // namespace
}  // namespace zef::controller
