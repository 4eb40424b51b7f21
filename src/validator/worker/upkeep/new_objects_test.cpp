// The store loses an object that it has just confirmed, and keeps all later writes.
#include "worker/on_demand.h"
#include "worker/testing/anchored_workers.h"
#include "worker/upkeep/scrub.h"

namespace zef::worker {
namespace {

struct Loss {
  std::string prefix;                        // of the next object to lose
  std::string key;                           // once it is lost
  int outage_s = 0;                          // for which reads of that object then fail
  std::optional<std::string> outage_prefix;  // of other objects that it affects
  Duration read_time{};                      // of that object
  Duration repeats_for{};                    // in which that object is lost again whenever it is written
  std::string denied_once;                   // an object whose first read after the loss fails
  MonotonicTime rots_until{};                // new checkpoints are stored with a wrong byte
  std::string with_listing;                  // an object that is lost at each listing of the books
  MonotonicTime with_listing_until{};
};

struct LosingStore final : store::ForwardingStore {
  LosingStore(Executor& its_executor, std::unique_ptr<store::ObjectStore> inner, Loss& its_loss)
      : ForwardingStore(std::move(inner)), executor(its_executor), loss(its_loss) {}
  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    if (key.starts_with("checkpoints/") && executor.now() < loss.rots_until) {
      Bytes rotten = *bytes;
      rotten.back() ^= 1U;
      bytes = store::content(std::move(rotten));
    }
    auto put = co_await ForwardingStore::put_if_absent(key, std::move(bytes));
    if (key == loss.key && executor.now() < lost_at + loss.repeats_for) EXPECT_TRUE(co_await del(key));
    if (loss.prefix.empty() || !loss.key.empty() || !key.starts_with(loss.prefix)) co_return put;
    loss.key = key;
    lost_at = executor.now();
    is_still_there = key.starts_with(tables::object_prefix);  // its writer reads a table back once
    if (!is_still_there) EXPECT_TRUE(co_await del(key));
    co_return put;
  }
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    const bool is_affected = key == loss.key || (loss.outage_prefix && key.starts_with(*loss.outage_prefix));
    if (!loss.key.empty() && key == loss.denied_once) {
      loss.denied_once.clear();
      co_return std::unexpected(store::StoreError{store::StoreErrorKind::denied, "access denied"});
    }
    if (is_affected && !loss.key.empty() && executor.now() < lost_at + std::chrono::seconds(loss.outage_s))
      co_return std::unexpected(store::StoreError{store::StoreErrorKind::unavailable, "try again"});
    if (key == loss.key && loss.read_time > Duration::zero()) co_await sleep_for(executor, loss.read_time);
    auto got = co_await ForwardingStore::get(key, range);
    if (key == loss.key && std::exchange(is_still_there, false)) EXPECT_TRUE(co_await del(key));
    co_return got;
  }
  Task<store::StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                          std::size_t limit) override {
    if (prefix == "books/" && executor.now() < loss.with_listing_until) EXPECT_TRUE(co_await del(loss.with_listing));
    co_return co_await ForwardingStore::list(std::move(prefix), std::move(start_after), limit);
  }
  Executor& executor;
  Loss& loss;
  MonotonicTime lost_at{};
  bool is_still_there = false;
};

struct LostNewObject : testing::AnchoredWorkers {
  void SetUp() override {
    AnchoredWorkers::SetUp();
    validator.wrap_stores([this](std::unique_ptr<store::ObjectStore> inner) {
      return std::make_unique<LosingStore>(executor, std::make_unique<ledger::ExternalAnchor>(std::move(inner), anchor),
                                           loss);
    });
    validator.options().scrub_period = std::chrono::hours(24);
    validator.options().checkpoints.every = std::chrono::seconds(30);
  }
  void vote_and_lose(std::string_view directory) {
    validator.start_all();
    pass(35);
    validator.crash(other);  // so that a stop saves the shards instead of moving them
    pay_times(1);
    ASSERT_TRUE(votes(5));
    loss.prefix = fmt::format("{}/{:02}/", directory, ledger::group_of(shard));
  }
  void expect_whole() {
    ASSERT_NE(loss.key, "");
    crash_all();
    std::set<std::string> found;
    EXPECT_TRUE(run(scrub_store(executor, joined, rng, found)));
    EXPECT_THAT(found, ::testing::IsEmpty());
    validator.start_all();
    expect_vote_remembered();
  }

  // A single process votes and stops. The store loses the checkpoint of that stop.
  Result<void> vote_and_stop_alone() {
    LosingStore store(
        executor,
        std::make_unique<ledger::ExternalAnchor>(store::make_memory_store(executor, validator.bucket()), anchor), loss);
    const auto transport = validator.transport().transport();
    OnDemand::Options options{.worker = {}, .admit = {}};
    options.worker.name = "w0";
    options.worker.client_address = options.worker.internal_address = {"127.0.0.1", 0};
    OnDemand single({executor, rng, store, *transport, *transport}, net.genesis(), net.validator_key(3), options, {});
    ZEF_TRY(run(single.start()));
    ZEF_TRY(run(single.enter()));
    net::RpcClient client(executor, *transport, single.worker()->client_address());
    ZEF_TRY(run(client.call(codec::encode(order(5)), std::chrono::seconds(60))));
    loss.prefix = fmt::format("checkpoints/{:02}/", ledger::group_of(shard));
    ZEF_TRY(run(single.stop()));
    return single.last_save();
  }

  Loss loss;
};

TEST_F(LostNewObject, a_save_replaces_its_checkpoint) {
  vote_and_lose("checkpoints");
  pass(35);
  expect_whole();
}

TEST_F(LostNewObject, the_last_save_of_a_stop_replaces_its_checkpoint) {
  vote_and_lose("checkpoints");
  stop(home);
  expect_whole();
}

TEST_F(LostNewObject, the_last_save_of_a_stop_rewrites_its_book) {
  vote_and_lose("books");
  stop(home);
  EXPECT_TRUE(back_up().contains(loss.key));
  expect_whole();
}

TEST_F(LostNewObject, a_drain_fails_if_it_could_not_look_for_its_checkpoint) {
  loss.outage_s = 3600;
  loss.outage_prefix = "shards/";
  vote_and_lose("checkpoints");
  const auto drained = run(validator.find(home)->drain());
  ASSERT_FALSE(drained);
  EXPECT_THAT(drained.error().message, ::testing::HasSubstr("has not confirmed"));
}

TEST_F(LostNewObject, a_loss_that_shows_only_after_the_last_scrub_is_repaired) {
  loss.outage_s = 600;
  loss.outage_prefix = "shards/";
  vote_and_lose("books");
  Worker& worker = *validator.find(home);
  ASSERT_TRUE(run(worker.rest()));
  ASSERT_TRUE(run(worker.save_and_publish(std::chrono::seconds(1))));
  EXPECT_FALSE(worker.check_writes_kept());
  pass(loss.outage_s);
  ASSERT_TRUE(run(worker.save_and_publish(std::chrono::seconds(1))));
  EXPECT_TRUE(worker.check_writes_kept());
  expect_whole();
}

TEST_F(LostNewObject, a_final_save_that_could_not_read_the_map_is_reported) {
  vote_and_lose("books");
  loss.denied_once = ledger::group_key(ledger::group_of(shard));
  Worker& worker = *validator.find(home);
  ASSERT_TRUE(run(worker.rest()));
  ASSERT_TRUE(run(worker.save_and_publish(std::chrono::seconds(1))));
  ASSERT_EQ(loss.denied_once, "");
  EXPECT_FALSE(worker.check_writes_kept());
}

TEST_F(LostNewObject, a_save_in_doubt_has_its_lost_group_repaired) {
  vote_and_lose("books");
  loss.denied_once = group;
  Worker& worker = *validator.find(home);
  ASSERT_TRUE(run(worker.rest()));
  ASSERT_TRUE(run(worker.save_and_publish(std::chrono::seconds(1))));
  lose(group);
  ASSERT_TRUE(run(worker.save_and_publish(std::chrono::seconds(1))));
  EXPECT_TRUE(worker.check_writes_kept());
  expect_whole();
}

TEST_F(LostNewObject, a_scrub_outlasts_a_few_seconds_of_damaged_checkpoints) {
  vote_and_lose("none");
  pass(35);
  const ledger::CheckpointName name = entry().checkpoint.value().objects.front();
  loss.key = ledger::checkpoint_key(ledger::group_of(shard), name.worker, name.number);
  rot(loss.key);
  loss.rots_until = executor.now() + std::chrono::seconds(3);
  validator.find(home)->scrub_soon();
  pass(15);
  expect_whole();
}

TEST_F(LostNewObject, the_repair_of_a_stop_outlasts_a_few_seconds_of_lost_groups) {
  vote_and_lose("books");
  loss.with_listing = group;
  loss.with_listing_until = executor.now() + std::chrono::seconds(3);
  lose(group);
  stop(home);
  expect_whole();
}

TEST_F(LostNewObject, a_repair_outlasts_a_few_seconds_of_losses) {
  loss.repeats_for = std::chrono::seconds(3);
  vote_and_lose("books");
  pass(50);
  EXPECT_TRUE(back_up().contains(loss.key));
  EXPECT_THAT(validator.find(home)->faults(), ::testing::IsEmpty());
}

TEST_F(LostNewObject, the_repair_of_a_stop_outlasts_a_few_seconds_of_losses) {
  loss.repeats_for = std::chrono::seconds(3);
  vote_and_lose("books");
  stop(home);
  EXPECT_TRUE(back_up().contains(loss.key));
  expect_whole();
}

TEST_F(LostNewObject, a_stop_that_is_out_of_time_still_looks_for_its_checkpoint) {
  loss.read_time = std::chrono::milliseconds(4500);
  ASSERT_TRUE(vote_and_stop_alone());
  expect_whole();
}

TEST_F(LostNewObject, a_stop_fails_if_it_has_to_end_before_it_has_found_its_checkpoint) {
  loss.read_time = std::chrono::seconds(60);
  const auto stopped = vote_and_stop_alone();
  ASSERT_FALSE(stopped);
  EXPECT_THAT(stopped.error().message, ::testing::HasSubstr("has not confirmed"));
}

TEST_F(LostNewObject, the_next_save_looks_again_after_an_outage) {
  loss.outage_s = 60;
  loss.outage_prefix = "";
  vote_and_lose("checkpoints");
  pass(150);
  expect_whole();
}

TEST_F(LostNewObject, an_unreadable_checkpoint_is_replaced) {
  loss.outage_s = 3600;
  vote_and_lose("checkpoints");
  pass(70);
  expect_whole();
}

TEST_F(LostNewObject, a_shard_stays_until_its_save_has_looked_for_its_book) {
  loss.outage_s = 5;
  vote_and_lose("books");
  validator.start(other);
  for (int i = 0; i < 40 && loss.key.empty(); ++i) pass(1);
  const auto given = run(validator.find(home)->give({shard}, validator.find(other)->id()));
  ASSERT_FALSE(given);
  EXPECT_THAT(given.error().message, ::testing::HasSubstr("has not confirmed"));
  pass(10);
  EXPECT_TRUE(back_up().contains(loss.key));
  expect_whole();
}

TEST_F(LostNewObject, a_save_has_the_table_that_it_names_repaired) {
  validator.options().tables.cool_after = std::chrono::seconds(20);
  validator.options().tables.rows_min = 1;
  loss.prefix = fmt::format("tables/{:04}/", shard.value());
  validator.start_all();
  pass(100);
  EXPECT_TRUE(back_up().contains(loss.key)) << loss.key;
}

}  // namespace
}  // namespace zef::worker
