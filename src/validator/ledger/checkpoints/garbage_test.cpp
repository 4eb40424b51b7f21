// Garbage: what goes, what stays, and that nothing that was ever confirmed gets lost with it.
#include "ledger/checkpoints/garbage.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/map_objects.h"
#include "ledger/testing/crashing_store.h"
#include "ledger/testing/worker_activation.h"
#include "ledger/testing/worker_id.h"
#include "store/faulty_store.h"
#include "store/forwarding_store.h"
#include "store/memory_store.h"
#include "store/metered_store.h"

namespace zef::ledger {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::acknowledged;
using testing::CrashingStore;
using testing::is_prefix;
using testing::WorkerActivation;

class GarbageWorld {
 public:
  explicit GarbageWorld(std::uint64_t seed = 1) : rng(seed) {
    ZEF_CHECK(executor.run_until(initialise_store(*store, rng, StoreIdentity{}, {"w0"})).has_value());
  }
  std::unique_ptr<WorkerActivation> life(store::ObjectStore& through, WorkerActivation::Plan plan) {
    return std::make_unique<WorkerActivation>(executor, through, rng, std::move(plan));
  }
  std::unique_ptr<WorkerActivation> live(WorkerActivation::Plan plan) {
    auto out = life(*store, std::move(plan));
    out->start();
    executor.run_while_not([&] { return out->ended.has_value(); });
    ZEF_CHECK(out->ended.has_value());
    return out;
  }
  [[nodiscard]] std::size_t count(const std::string& prefix) const {
    return state->list(prefix, "", 10'000).value().size();
  }
  [[nodiscard]] std::size_t slots_of(const WorkerId& id) const { return count("workers/" + id.hex() + "/log/"); }
  WorkerHead head(const WorkerId& id) { return executor.run_until(read_head(*store, id)).value().value; }
  // What is left of their lineage begins at slot 190.
  void cut_all_but(const std::vector<std::uint16_t>& shards, const WorkerId& self, std::uint64_t epoch) {
    for (std::size_t group = 0; group < group_count; ++group) {
      std::vector<NewCheckpoint> cut;
      for (std::size_t i = 0; i < 64; ++i)
        if (const auto id = static_cast<std::uint16_t>(group * 64 + i); std::ranges::find(shards, id) == shards.end())
          cut.push_back({protocol::ShardId(id), epoch, {190, 0}, {}});
      ZEF_CHECK(executor.run_until(publish_checkpoint(executor, *store, rng, self, group, cut)).has_value());
    }
  }
  GarbageCollector collector(const WorkerId& self, Duration grace) { return {{executor, *store, rng, self}, grace}; }

  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng;
  std::shared_ptr<store::MemoryState> state = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, state);
};

const WorkerActivation::Plan steady{.shards = {0, 1}, .rounds = 200, .checkpoint_every = 10, .collect = true};

TEST(Garbage, a_live_log_is_trimmed_behind_its_checkpoints) {
  GarbageWorld world;
  const auto life = world.live(steady);
  ASSERT_TRUE(life->ended->has_value()) << life->ended->error().message;
  EXPECT_EQ(world.head(life->id).trim, 128U);
  EXPECT_LT(world.slots_of(life->id), 80U);
  EXPECT_LE(world.count("checkpoints/"), 8U);  // the chains that the map names, and what is too new to judge
  const auto next = world.live({.shards = {0, 1}, .rounds = 0});
  EXPECT_EQ(next->recovered, life->confirmed);
}

TEST(Garbage, a_damaged_head_of_an_ended_worker_does_not_stop_the_collection) {
  GarbageWorld world;
  ASSERT_TRUE(world.state->put_if_absent(head_key(testing::worker_id(9)), store::content(to_bytes("rot"))));
  const auto life = world.live(steady);
  EXPECT_EQ(world.head(life->id).trim, 128U);
  EXPECT_LE(world.count("checkpoints/"), 8U);
}

TEST(Garbage, nothing_goes_before_the_grace_period_is_over) {
  GarbageWorld world;
  WorkerActivation::Plan plan = steady;
  plan.collect = false;
  const auto life = world.live(plan);
  world.cut_all_but(plan.shards, life->id, 1);
  GarbageCollector collector = world.collector(life->id, hours(1));
  const std::size_t slots = world.slots_of(life->id);
  const std::size_t checkpoints = world.count("checkpoints/");
  for (int pass = 0; pass < 5; ++pass) {
    ASSERT_TRUE(world.executor.run_until(collector.collect(life->log()->slots_confirmed())).has_value());
    world.executor.advance(minutes(11));
    EXPECT_EQ(world.slots_of(life->id), slots);
    EXPECT_EQ(world.count("checkpoints/"), checkpoints);
  }
  world.executor.advance(minutes(11));
  ASSERT_TRUE(world.executor.run_until(collector.collect(life->log()->slots_confirmed())).has_value());
  EXPECT_LT(world.slots_of(life->id), slots);
  EXPECT_LT(world.count("checkpoints/"), checkpoints);
}

TEST(Garbage, a_log_without_checkpoints_stays) {
  GarbageWorld world;
  const auto life = world.live({.shards = {0, 1}, .rounds = 100});
  GarbageCollector collector = world.collector(life->id, Duration::zero());
  for (int pass = 0; pass < 3; ++pass)
    ASSERT_TRUE(world.executor.run_until(collector.collect(life->log()->slots_confirmed())).has_value());
  EXPECT_EQ(world.slots_of(life->id), 100U);
  EXPECT_EQ(world.head(life->id).trim, 0U);
}

TEST(Garbage, of_a_sealed_log_the_seal_and_the_head_stay) {
  GarbageWorld world;
  const auto first = world.live({.shards = {0, 1}, .rounds = 10});
  WorkerActivation::Plan plan = steady;
  plan.collect = false;
  const auto second = world.live(plan);
  GarbageCollector collector = world.collector(second->id, Duration::zero());
  const auto pass = [&] {
    ASSERT_TRUE(world.executor.run_until(collector.collect(second->log()->slots_confirmed())).has_value());
  };
  // All other shards still name the first log.
  pass();
  pass();
  EXPECT_EQ(world.slots_of(first->id), 11U);
  world.cut_all_but({0, 1}, second->id, 2);
  pass();
  pass();
  EXPECT_EQ(world.slots_of(first->id), 1U);
  EXPECT_EQ(world.head(first->id).trim, 10U);
  const auto third = world.live({.shards = {0, 1}, .rounds = 0});
  EXPECT_EQ(third->recovered, acknowledged(*second));
}

class CountingLists : public store::ForwardingStore {
 public:
  using ForwardingStore::ForwardingStore;
  Task<store::StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                          std::size_t limit) override {
    if (prefix.ends_with("/log/")) ++of_logs;
    return ForwardingStore::list(std::move(prefix), std::move(start_after), limit);
  }
  int of_logs = 0;
};

TEST(Garbage, a_log_is_listed_once_however_much_goes) {
  GarbageWorld world;
  WorkerActivation::Plan plan = steady;
  plan.collect = false;
  const auto life = world.live(plan);
  world.cut_all_but(plan.shards, life->id, 1);
  for (int i = 0; i < 9000; ++i) {  // stand for as many slots, before the second one
    const std::string key = fmt::format("{}-{:04}", slot_key(life->id, 0), i);
    ASSERT_TRUE(world.state->put_if_absent(key, store::content({})).has_value());
  }
  CountingLists counting(*world.store);
  GarbageCollector collector({world.executor, counting, world.rng, life->id}, Duration::zero());
  ASSERT_TRUE(world.executor.run_until(collector.collect(life->log()->slots_confirmed())).has_value());
  EXPECT_EQ(collector.metrics().slots, 9000U + world.head(life->id).trim);
  EXPECT_EQ(world.slots_of(life->id), 200U - world.head(life->id).trim);
  EXPECT_EQ(counting.of_logs, 2);  // a small page, and one for all the rest
}

TEST(Garbage, of_a_validator_at_rest_is_looked_for_once) {
  GarbageWorld world;
  const auto life = world.live(steady);
  store::MeteredStore metered(store::make_memory_store(world.executor, world.state), world.executor);
  GarbageCollector collector({world.executor, metered, world.rng, life->id}, minutes(1));
  const auto lists_of_a_pass = [&] {
    const std::uint64_t before = metered.metrics().list.requests;
    EXPECT_TRUE(world.executor.run_until(collector.collect(life->log()->slots_confirmed())).has_value());
    world.executor.advance(minutes(2));
    return metered.metrics().list.requests - before;
  };
  EXPECT_GE(lists_of_a_pass(), group_count);
  (void)lists_of_a_pass();  // what was garbage then is ripe now
  (void)lists_of_a_pass();
  const std::uint64_t at_rest = lists_of_a_pass();
  EXPECT_LT(at_rest, 4U);
  // A shard that is saved again is a reason to look at its group.
  const NewCheckpoint saved{protocol::ShardId(5 * 64), 1, {195, 0}, {}};
  ASSERT_TRUE(
      world.executor.run_until(publish_checkpoint(world.executor, *world.store, world.rng, life->id, 5, {saved}))
          .has_value());
  EXPECT_GT(lists_of_a_pass(), at_rest);
  EXPECT_EQ(lists_of_a_pass(), at_rest);
}

TEST(Garbage, a_worker_that_was_sealed_deletes_nothing) {
  GarbageWorld world;
  WorkerActivation::Plan plan = steady;
  plan.collect = false;
  const auto zombie = world.live(plan);
  GarbageCollector collector = world.collector(zombie->id, Duration::zero());
  const auto next = world.live({.rounds = 0});
  // It looks at a map in which it is still named, by the lineage that it left.
  const std::size_t slots = world.slots_of(zombie->id);
  const auto collected = world.executor.run_until(collector.collect(zombie->log()->slots_confirmed()));
  ASSERT_FALSE(collected.has_value());
  EXPECT_EQ(collected.error().kind, ErrorKind::fenced);
  EXPECT_EQ(world.slots_of(zombie->id), slots);
}

// Killed at any request of checkpoints and passes: nothing confirmed is lost, neither to the successor nor to readers.
TEST(Garbage, killed_at_any_request_loses_nothing) {
  const WorkerActivation::Plan plan{.shards = {0}, .rounds = 70, .checkpoint_every = 23, .collect = true};
  std::uint64_t requests = 0;
  {
    GarbageWorld world;
    CrashingStore counting(*world.store, UINT64_MAX, true);
    auto life = world.life(counting, plan);
    life->start();
    world.executor.run_while_not([&] { return life->ended.has_value(); });
    ASSERT_TRUE(life->ended->has_value());
    ASSERT_GE(life->collected.slots, 64U);
    requests = counting.requests();
  }
  for (std::uint64_t at = 0; at<requests; at += at> requests * 2 / 3 ? 1 : 7) {
    GarbageWorld world;
    CrashingStore crashing(*world.store, at, at % 2 == 0);
    auto life = world.life(crashing, plan);
    life->start();
    world.executor.run_until_idle();
    life->kill();
    const auto next = world.live({.shards = {0}, .rounds = 30, .checkpoint_every = 10, .collect = true});
    ASSERT_TRUE(next->ended->has_value()) << "at " << at << ": " << next->ended->error().message;
    EXPECT_TRUE(is_prefix(acknowledged(*life), next->recovered)) << "at " << at;
  }
}

TEST(Garbage, a_chain_of_killed_workers_loses_nothing_on_a_faulty_store) {
  std::uint64_t deleted = 0;
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    GarbageWorld world(seed);
    zef::testing::SeededRng faults(seed + 1);
    store::FaultyStore faulty(*world.store, world.executor, faults,
                              {.lost_before = 10,
                               .lost_after = 10,
                               .late = 10,
                               .unavailable = 10,
                               .delay_max = milliseconds(5),
                               .late_max = seconds(2)});
    std::vector<std::unique_ptr<WorkerActivation>> lives;
    for (int generation = 0; generation < 5; ++generation) {
      lives.push_back(world.life(faulty, {.shards = {0, 1},
                                          .rounds = 150,
                                          .checkpoint_every = 1 + static_cast<int>(faults.below(20)),
                                          .collect = true}));
      lives.back()->start();
      world.executor.advance(milliseconds(faults.below(20'000)));
      if (faults.below(3) > 0) lives.back()->kill();  // else it lives on as a zombie
    }
    world.executor.advance(seconds(60));
    const auto last = world.live({.shards = {0, 1}, .rounds = 0});
    ASSERT_TRUE(last->ended->has_value()) << "seed " << seed << ": " << last->ended->error().message;
    for (const auto& life : lives) {
      EXPECT_TRUE(is_prefix(acknowledged(*life), last->recovered)) << "seed " << seed;
      deleted += life->collected.slots;
    }
    for (auto& life : lives) life->kill();
  }
  EXPECT_GT(deleted, 4 * trim_block_slots);
}

}  // namespace
}  // namespace zef::ledger
