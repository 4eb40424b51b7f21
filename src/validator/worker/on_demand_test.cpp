// The life cycle of the only worker of a validator: what a wake and a rest cost, and what happens to rivals and garbage.
#include "worker/on_demand.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "audit/testing/local_audit.h"
#include "ledger/objects/objects.h"
#include "store/faulty_store.h"
#include "store/metered_store.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

struct OnDemandTest : ::testing::Test {
  static constexpr Duration round_trip = milliseconds(40);

  struct Instance {
    Instance(OnDemandTest& test, OnDemand::Options options, std::size_t key)
        : store(std::make_unique<store::FaultyStore>(
                    store::make_memory_store(test.executor, test.validator.bucket()), test.executor, test.rng,
                    store::FaultPlan{.delay_min = test.delay, .delay_max = test.delay}),
                test.executor),
          transport(test.validator.transport().transport()),
          life({test.executor, test.rng, store, *transport, *transport}, test.net.genesis(),
               test.net.validator_key(key), std::move(options), {}) {
      scope.spawn(start());
    }
    Task<> start() { started = co_await life.start(); }
    [[nodiscard]] std::uint64_t requests() const {
      const store::StoreMetrics& all = store.metrics();
      return all.put.requests + all.get.requests + all.list.requests + all.del.requests;
    }
    store::MeteredStore store;
    std::unique_ptr<net::Transport> transport;
    OnDemand life;
    std::optional<Result<void>> started;
    TaskScope scope;
  };

  std::unique_ptr<Instance> launch(std::size_t key = 3) {
    options.worker.name = "w0";
    options.worker.client_address = options.worker.internal_address = {"127.0.0.1", 0};
    return std::make_unique<Instance>(*this, options, key);
  }
  Result<Answer> ask(Instance& instance, const Query& query) {
    ZEF_TRY_ASSIGN([[maybe_unused]] const auto& visit, executor.run_until(instance.life.enter()));
    net::RpcClient client(executor, *instance.transport, instance.life.worker()->client_address());
    ZEF_TRY_ASSIGN(const auto& bytes, executor.run_until(client.call(codec::encode(query), seconds(60))));
    return codec::decode<Answer>(bytes).value();
  }
  void execute(Instance& instance) {
    const auto answer = ask(instance, SubmitProof{net.proof(alice.next(pay(net.uid(5), 10)))});
    ASSERT_TRUE(answer && std::holds_alternative<SignedAccountState>(*answer));
  }
  // A whole process: it starts, executes one payment, rests and ends.
  void short_life() {
    const auto instance = launch();
    execute(*instance);
    executor.advance(options.idle_time + seconds(30));
    ASSERT_EQ(instance->life.state(), OnDemand::State::resting);
  }
  std::vector<std::string> keys(const std::string& prefix) {
    return validator.bucket()->list(prefix, "", 10'000).value();
  }

  protocol::testing::TestNetwork net{
      protocol::testing::TestNetworkOptions{.validators = 4, .accounts = 16, .fees = protocol::testing::test_fees}};
  testing::TestValidator validator{net, {"w0", "w1"}};
  zef::testing::ManualExecutor& executor = validator.executor();
  zef::testing::SeededRng rng{11};
  OnDemand::Options options{.worker = {}, .idle_time = seconds(5), .admit = {}};
  Chain alice{net, 0};
  Duration delay = round_trip;  // of the store, for the next instance
};

TEST_F(OnDemandTest, seals_its_wal_in_time_when_the_final_checkpoint_takes_too_long) {
  delay = milliseconds(450);
  const auto instance = launch();
  execute(*instance);
  const MonotonicTime began = executor.now();
  ASSERT_TRUE(executor.run_until(instance->life.stop()));
  EXPECT_LE(executor.now() - began, seconds(5) + 7 * delay) << "the seal takes seven round trips";
  EXPECT_TRUE(std::holds_alternative<ledger::Sealed>(validator.map().workers.at(0).state));

  delay = round_trip;
  const auto next = launch();
  execute(*next);
  EXPECT_GT(next->life.worker()->replayed_records(), 0U);
}

TEST_F(OnDemandTest, a_stop_also_cuts_short_a_rest_that_has_begun) {
  delay = milliseconds(450);
  const auto instance = launch();
  execute(*instance);
  while (instance->life.state() != OnDemand::State::falling_asleep) executor.advance(milliseconds(10));
  const MonotonicTime began = executor.now();
  ASSERT_TRUE(executor.run_until(instance->life.stop()));
  EXPECT_LE(executor.now() - began, seconds(5) + 7 * delay) << "the seal takes seven round trips";
}

TEST_F(OnDemandTest, an_instance_that_is_replaced_at_any_moment_of_its_rest_reports_no_damage) {
  for (Duration into_rest{}; into_rest < seconds(4); into_rest += milliseconds(300)) {
    delay = milliseconds(450);
    const auto slow = launch();
    execute(*slow);
    while (slow->life.state() != OnDemand::State::falling_asleep) executor.advance(milliseconds(10));
    executor.advance(into_rest);
    delay = milliseconds(1);
    short_life();
    EXPECT_THAT(slow->life.faults(), ::testing::IsEmpty()) << into_rest / milliseconds(1) << " ms";
  }
}

TEST_F(OnDemandTest, takes_nothing_before_the_first_query_and_then_all_shards_of_any_name) {
  validator.start_all();
  const auto instance = launch();
  executor.advance(seconds(10));
  ASSERT_TRUE(instance->started && *instance->started);
  EXPECT_TRUE(executor.run_until(instance->life.check_health({})).faults.empty());
  EXPECT_EQ(validator.map().workers.size(), 2U);

  execute(*instance);
  EXPECT_EQ(instance->life.worker()->shard_count(), shard_count);
  EXPECT_EQ(validator.map().workers.size(), 1U);
}

TEST_F(OnDemandTest, rests_with_nothing_left_to_replay_and_asks_the_store_nothing) {
  const auto instance = launch();
  execute(*instance);
  executor.advance(seconds(30));
  ASSERT_EQ(instance->life.state(), OnDemand::State::resting);
  EXPECT_TRUE(std::holds_alternative<ledger::Sealed>(validator.map().workers.at(0).state));
  const std::uint64_t requests = instance->requests();
  executor.advance(hours(48));
  EXPECT_EQ(instance->requests(), requests);
  EXPECT_EQ(executor.pending_timers(), 0U);

  ASSERT_TRUE(ask(*instance, QueryAccount{net.uid(0), {}}));
  const Worker& worker = *instance->life.worker();
  EXPECT_EQ(worker.replayed_records(), 0U);
  EXPECT_GT(worker.totals().fees, 0);
  EXPECT_EQ(worker.totals().fees_credited, worker.totals().fees);
}

struct DamageAtRest : OnDemandTest {
  void SetUp() override { options.worker.garbage_grace = Duration::zero(); }
  Bytes get(const std::string& key) { return validator.bucket()->get(key, {}).value().value().bytes; }

  std::unique_ptr<store::ObjectStore> plain = store::make_memory_store(executor, validator.bucket());
};

TEST_F(DamageAtRest, is_repaired_by_the_first_wake_of_the_next_day) {
  options.worker.tables = {.rows_min = 1, .compaction = {.copies = 2}};
  short_life();
  const std::string copy = keys(fmt::format("tables/{:04}/", shard_of(net.uid(9)).value())).at(1);
  const Bytes intact = get(copy);
  validator.bucket()->damage(copy, to_bytes("rotten"));
  executor.advance(hours(2));
  short_life();
  ASSERT_NE(get(copy), intact) << "not every wake pays for a scrub";
  executor.advance(hours(23));
  short_life();
  EXPECT_EQ(get(copy), intact);
}

TEST_F(DamageAtRest, does_not_lengthen_the_lineage_with_each_wake) {
  short_life();
  const ShardId shard = shard_of(net.uid(1));
  ASSERT_NE(ledger::group_of(shard), ledger::group_of(shard_of(net.uid(0))));
  const auto entry = [&] { return validator.map().entries[shard.value()]; };
  const auto instance = launch();
  ASSERT_TRUE(ask(*instance, SubmitOrder{Chain(net, 1).order(pay(net.uid(5), 5))}));
  executor.advance(seconds(40));
  const ledger::CheckpointName name = entry().checkpoint.value().objects.back();
  const std::string key = ledger::checkpoint_key(ledger::group_of(shard), name.worker, name.number);
  const Bytes intact = get(key);
  const auto lineage = entry().lineage;
  validator.bucket()->damage(key, to_bytes("rotten"));
  for (int i = 0; i < 3; ++i) short_life();
  EXPECT_EQ(entry().lineage.size(), lineage.size() + 1);
  validator.bucket()->damage(key, intact);
  const auto answer = ask(*launch(), SubmitOrder{Chain(net, 1).order(pay(net.uid(5), 7))});
  EXPECT_TRUE(std::holds_alternative<PreviousRequestPending>(std::get<Refused>(answer.value()).why));
}

struct Rollback : OnDemandTest {
  using Backup = std::map<std::string, Bytes>;
  Backup backup(const std::string& prefix = "") {
    Backup objects;
    for (const std::string& key : keys(prefix)) objects[key] = validator.bucket()->get(key, {}).value()->bytes;
    return objects;
  }
  void restore(const Backup& objects, const std::string& prefix = "") {
    for (const std::string& key : keys(prefix)) ASSERT_TRUE(validator.bucket()->del(key));
    for (const auto& [key, bytes] : objects) ASSERT_TRUE(validator.bucket()->put_if_absent(key, store::content(bytes)));
  }
  bool votes(Instance& instance, std::uint64_t amount) {
    const auto answer = ask(instance, SubmitOrder{Chain(net, 1).order(pay(net.uid(5), amount))});
    return answer && std::holds_alternative<Voted>(*answer);
  }
  void expect_blocked(Instance& instance, const std::string& cause) {
    const Backup before = backup();
    const auto visit = executor.run_until(instance.life.enter());
    ASSERT_FALSE(visit);
    EXPECT_THAT(visit.error().message, HasSubstr(cause));
    EXPECT_TRUE(backup() == before);
    executor.advance(options.back_off_max);
  }
};

TEST_F(Rollback, of_the_head_and_the_map_as_a_rest_begins_is_reported) {
  short_life();
  const Backup map = backup("shards/");
  const auto instance = launch();
  execute(*instance);
  const std::string head = ledger::head_key(instance->life.worker()->id());
  while (instance->life.state() != OnDemand::State::falling_asleep) executor.advance(milliseconds(10));
  ASSERT_TRUE(validator.bucket()->del(head));
  restore(map, "shards/");
  executor.advance(seconds(30));
  EXPECT_THAT(instance->life.faults(), ::testing::Contains(::testing::Field(&WorkerFault::cause, "damage")));
}

TEST_F(Rollback, during_a_rest_blocks_wakes_until_the_right_store_is_back) {
  const auto instance = launch();
  const Backup unused = backup(), old_group = backup("shards/07"), old_anchor = backup("anchor/");
  execute(*instance);
  const Backup before_vote = backup();
  ASSERT_TRUE(votes(*instance, 10));
  executor.advance(seconds(30));
  const Backup right = backup();

  restore(old_group, "shards/07");
  restore(old_anchor, "anchor/");  // which would otherwise block only that group
  expect_blocked(*instance, "shards/07 lacks");
  restore({});
  expect_blocked(*instance, "emptied or rolled back");
  restore(unused);
  expect_blocked(*instance, "/head is missing");
  restore(before_vote);
  expect_blocked(*instance, "is lost, although");
  short_life();  // of a process that remembers nothing
  expect_blocked(*instance, "ends the WAL after");
  restore(right);
  EXPECT_FALSE(votes(*instance, 11));
  EXPECT_TRUE(votes(*instance, 10));
}

TEST_F(Rollback, at_any_moment_of_a_rest_and_a_wake_gives_no_rival_a_vote) {
  const Backup unused = backup();
  options.idle_time = seconds(1);
  for (Duration delay{}; delay < seconds(6); delay += round_trip) {
    restore(unused);
    const auto instance = launch();
    ASSERT_TRUE(ask(*instance, QueryAccount{net.uid(0), {}}));
    const Backup before_vote = backup();
    ASSERT_TRUE(votes(*instance, 10));
    executor.run_while_not([&] { return instance->life.state() != OnDemand::State::awake; });
    bool restored = false;
    const TimerId timer = executor.after(delay, [&] {
      restore(before_vote);
      restored = true;
    });
    EXPECT_FALSE(votes(*instance, 11)) << delay.count();
    executor.cancel(timer);
    if (!restored) return;
  }
  FAIL() << "the delays do not cover the wake";
}

TEST_F(Rollback, of_the_map_to_before_a_collected_vote_blocks_wakes) {
  options.worker.garbage_grace = options.worker.checkpoints.every = seconds(1);
  const auto instance = launch();
  execute(*instance);
  const Backup old_map = backup("shards/"), old_anchor = backup("anchor/");
  ASSERT_TRUE(votes(*instance, 10));
  for (int i = 0; i < 1000 && validator.map().workers.at(0).trim == 0; ++i) {
    execute(*instance);
    executor.advance(seconds(1));
  }
  executor.advance(seconds(30));
  restore(old_map, "shards/");
  restore(old_anchor, "anchor/");
  for (int wake = 0; wake < 2; ++wake) {
    const auto visit = executor.run_until(instance->life.enter());
    ASSERT_FALSE(visit);
    EXPECT_THAT(visit.error().message, HasSubstr("needs deleted WAL slots"));
    executor.advance(options.back_off_max);
  }
}

TEST_F(Rollback, to_another_store_blocks_the_first_wake) {
  restore({{"id", Bytes(16, 1)}}, "id");
  const auto instance = launch();
  executor.advance(seconds(10));
  restore({{"id", Bytes(16, 2)}}, "id");
  expect_blocked(*instance, "the wrong store");
}

TEST_F(OnDemandTest, does_not_rest_during_a_visit) {
  const auto instance = launch();
  auto visit = executor.run_until(instance->life.enter());
  executor.advance(seconds(30));
  EXPECT_EQ(instance->life.state(), OnDemand::State::awake);
  visit = nullptr;
  executor.advance(seconds(30));
  EXPECT_EQ(instance->life.state(), OnDemand::State::resting);
}

TEST_F(OnDemandTest, a_query_during_the_rest_wakes_another_worker) {
  const auto instance = launch();
  execute(*instance);
  executor.run_while_not([&] { return instance->life.state() == OnDemand::State::falling_asleep; });
  execute(*instance);
  EXPECT_EQ(instance->life.metrics().wakes, 2U);
}

TEST_F(OnDemandTest, a_cold_start_votes_within_20_round_trips_and_a_whole_life_writes_under_100_objects) {
  for (int life = 0; life < 3; ++life) short_life();
  const MonotonicTime began = executor.now();
  const auto instance = launch();
  const Request request = alice.next(pay(net.uid(5), 10));
  const auto voted = ask(*instance, SubmitOrder{net.order(request, alice.key())});
  ASSERT_TRUE(voted && std::holds_alternative<Voted>(*voted));
  RecordProperty("round_trips", static_cast<int>((executor.now() - began) / round_trip));
  EXPECT_LE(executor.now() - began, 20 * round_trip);
  ASSERT_TRUE(ask(*instance, SubmitProof{net.proof(request)}));
  ASSERT_TRUE(executor.run_until(instance->life.stop()));
  RecordProperty("puts", static_cast<int>(instance->store.metrics().put.requests));
  EXPECT_LT(instance->store.metrics().put.requests, 100U);
  EXPECT_FALSE(executor.run_until(instance->life.enter()));
}

TEST_F(OnDemandTest, a_cold_start_takes_few_round_trips_and_a_rest_no_request) {
  short_life();
  const MonotonicTime began = executor.now();
  const auto instance = launch();
  ASSERT_TRUE(ask(*instance, SubmitOrder{net.order(alice.peek(pay(net.uid(5), 10)), alice.key())}));
  const auto round_trips = static_cast<int>((executor.now() - began) / round_trip);
  RecordProperty("round_trips", round_trips);
  EXPECT_LE(round_trips, 16);
  executor.run_while_not([&] { return instance->life.state() == OnDemand::State::resting; });
  const auto requests = [&] { return instance->store.metrics().put.requests + instance->store.metrics().get.requests; };
  const std::uint64_t before = requests();
  executor.advance(std::chrono::hours(3));
  EXPECT_EQ(requests(), before);
}

TEST_F(OnDemandTest, an_instance_with_another_validators_key_fails_at_its_start_and_seals_nobody) {
  validator.start_all();
  const std::size_t objects = keys("workers/").size();
  const auto instance = launch(2);
  const auto refused = ask(*instance, QueryNetwork{});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("belongs to validator 3"));
  executor.advance(seconds(1));
  EXPECT_EQ(instance->started.value().error().kind, ErrorKind::refused);
  EXPECT_EQ(keys("workers/").size(), objects);
}

TEST_F(OnDemandTest, stops_at_once_while_it_waits_for_its_store) {
  Event never(executor);
  const auto wait = [](Event& event) -> Task<Result<void>> {
    co_await event.wait();
    co_return Result<void>{};
  };
  options.admit = [&] { return wait(never); };
  const auto instance = launch();
  const auto refused = ask(*instance, QueryNetwork{});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("waiting for its store"));
  EXPECT_TRUE(executor.run_until(instance->life.stop()));
  EXPECT_EQ(instance->requests(), 0U);
}

TEST_F(OnDemandTest, an_instance_that_keeps_losing_backs_off_for_longer) {
  options.idle_time = {};
  const auto first = launch();
  execute(*first);
  for (const Duration longest : {seconds(10), seconds(20), seconds(40)}) {
    execute(*launch());
    executor.stand_still(seconds(2));  // a pause: its next query waits for its head
    const auto refused = ask(*first, QueryAccount{net.uid(0), {}});
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().message, HasSubstr("another process has taken over"));
    EXPECT_GE(first->life.retry_after(), longest / 2);
    EXPECT_LE(first->life.retry_after(), longest);
    executor.advance(longest);
    execute(*first);
  }
  EXPECT_EQ(first->life.metrics().losses, 3U);
}

TEST_F(OnDemandTest, reports_a_failed_wake_until_a_health_check_wakes_it) {
  const auto instance = launch();
  executor.advance(seconds(10));
  const auto saved = store::content(validator.bucket()->get("network", std::nullopt).value().value().bytes);
  ASSERT_TRUE(validator.bucket()->del("network"));
  ASSERT_FALSE(executor.run_until(instance->life.enter()));
  executor.advance(hours(1));
  for (int poll = 0; poll < 3; ++poll) {
    EXPECT_EQ(executor.run_until(instance->life.check_health({})).faults.size(), 1U);
    executor.advance(seconds(2));
  }
  EXPECT_EQ(instance->life.metrics().failed_wakes, 2U) << "one more wake for each back-off";

  ASSERT_TRUE(validator.bucket()->put_if_absent("network", saved));
  executor.advance(hours(1));
  (void)executor.run_until(instance->life.check_health({}));
  executor.advance(seconds(60));
  EXPECT_EQ(instance->life.metrics().wakes, 1U);
  const std::uint64_t requests = instance->requests();
  EXPECT_TRUE(executor.run_until(instance->life.check_health({})).faults.empty());
  EXPECT_EQ(instance->requests(), requests);
}

TEST_F(OnDemandTest, knows_of_lost_votes_before_its_first_wake) {
  ASSERT_TRUE(validator.bucket()->put_if_absent("lost-votes", store::content(to_bytes("1"))));
  const auto instance = launch();
  executor.advance(seconds(10));
  ASSERT_EQ(instance->life.faults().size(), 1U);
  EXPECT_EQ(instance->life.faults()[0].cause, "lost_votes");
}

TEST_F(OnDemandTest, notices_a_pause_that_only_the_wall_clock_shows) {
  options.idle_time = {};
  const auto first = launch();
  execute(*first);
  const ledger::WorkerId id = first->life.worker()->id();
  const auto store = store::make_memory_store(executor, validator.bucket());
  ASSERT_TRUE(executor.run_until(ledger::seal_self(*store, rng, {.id = id})));
  executor.jump_wall(hours(1));
  EXPECT_FALSE(executor.run_until(first->life.enter()));
}

TEST_F(OnDemandTest, short_lives_delete_their_garbage_whatever_the_notes_and_the_clock_say) {
  ASSERT_TRUE(validator.bucket()->put_if_absent("probe-of-a-killed-process", store::content(Bytes(1))));
  ASSERT_TRUE(validator.bucket()->put_if_absent("garbage", store::content(to_bytes("damaged"))));
  executor.jump_wall(hours(24 * 1000));
  short_life();
  executor.jump_wall(-hours(24 * 1000));
  short_life();
  const ledger::WorkerHead head = validator.map().workers.at(0);
  const ledger::Slot zombies = std::get<ledger::Sealed>(head.state).at + 2;  // in flight when it was sealed
  ASSERT_TRUE(validator.bucket()->put_if_absent(ledger::slot_key(head.worker, zombies), store::content(Bytes(1))));
  const std::vector<std::string> early = keys("workers/");
  for (int day = 0; day < 2; ++day) {
    executor.jump_wall(hours(25));
    short_life();
  }
  const std::vector<std::string> now = keys("workers/");
  const auto kept =
      std::ranges::count_if(early, [&](const std::string& key) { return std::ranges::binary_search(now, key); });
  EXPECT_GT(early.size(), 4U);
  EXPECT_EQ(kept, 4) << "a head and a SEAL of each of the first two lives";
  EXPECT_THAT(keys("probe"), ::testing::IsEmpty());
}

TEST_F(OnDemandTest, lives_shorter_than_the_period_of_publication_publish) {
  std::map<std::string, std::shared_ptr<store::MemoryState>> buckets{
      {"certified", std::make_shared<store::MemoryState>()}, {"states", std::make_shared<store::MemoryState>()}};
  options.worker.publication.open = [&](const std::string& url) {
    return std::shared_ptr<store::ObjectStore>(store::make_memory_store(executor, buckets.at(url)));
  };
  const auto store = store::make_memory_store(executor, validator.bucket());
  ASSERT_TRUE(executor.run_until(ledger::write_public_urls(*store, {"certified", "states"})));
  short_life();
  short_life();
  audit::testing::LocalAudit auditor(net, buckets.at("certified"), buckets.at("states"));
  ASSERT_TRUE(auditor.advance());
  EXPECT_EQ(auditor.statistics().requests, 2U);
  EXPECT_EQ(auditor.faults(), "");
}

}  // namespace
}  // namespace zef::worker
