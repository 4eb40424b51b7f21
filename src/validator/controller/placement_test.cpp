#include "controller/placement.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <map>
#include <set>

namespace zef::controller {
namespace {

WorkerId id(std::size_t number) { return WorkerId{{static_cast<std::uint8_t>(number + 1)}}; }

// Workers and shards, and what becomes of them when plans are carried out.
struct World {
  PlacementOptions options{.shard_weight = 0};
  std::vector<PlacedWorker> workers;
  std::vector<PlacedShard> shards;
  std::vector<Move> done;

  explicit World(std::size_t worker_count) {
    for (std::size_t i = 0; i < worker_count; ++i) workers.push_back({.worker = id(i)});
  }
  void add(std::size_t owner, double load, std::uint64_t bytes = 0) {
    shards.push_back({ShardId(static_cast<std::uint16_t>(shards.size())), id(owner), load, bytes});
  }
  [[nodiscard]] Plan plan(const std::vector<Move>& under_way = {}) const {
    return place(options, workers, shards, under_way);
  }
  void give(ShardId shard, const WorkerId& to) {
    for (PlacedShard& one : shards)
      if (one.shard == shard) one.owner = to;
  }
  // Until nothing is left to do; false if that does not come.
  bool settle() {
    for (int round = 0; round < 3000; ++round) {
      const Plan next = plan();
      if (next.moves.empty() && next.failovers.empty()) return true;
      for (const Failover& failover : next.failovers)
        for (const ShardId shard : failover.shards) give(shard, failover.by);
      for (const Move& move : next.moves) {
        give(move.shard, move.to);
        done.push_back(move);
      }
    }
    return false;
  }
  [[nodiscard]] double load_of(std::size_t worker) const {
    double load = 0;
    for (const PlacedShard& shard : shards)
      if (shard.owner == id(worker)) load += shard.load + options.shard_weight;
    return load;
  }
  [[nodiscard]] double mean() const {
    double load = 0;
    double takers = 0;
    for (std::size_t i = 0; i < workers.size(); ++i) {
      load += load_of(i);
      takers += workers[i].takes && !workers[i].leaves && !workers[i].dead ? 1 : 0;
    }
    return load / takers;
  }
};

TEST(Placement, balanced_workers_keep_what_they_have) {
  World world(2);
  for (int tenths = 1; tenths <= 5; ++tenths)
    for (const std::size_t worker : {0U, 1U}) world.add(worker, 0.1 * tenths);
  const Plan plan = world.plan();
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_TRUE(plan.failovers.empty());
}

TEST(Placement, a_quarter_above_the_mean_is_left_alone) {
  World world(2);
  for (int i = 0; i < 25; ++i) world.add(0, 0.05);
  for (int i = 0; i < 15; ++i) world.add(1, 0.05);
  EXPECT_TRUE(world.plan().moves.empty());
  world.add(0, 0.05);
  EXPECT_FALSE(world.plan().moves.empty());
}

TEST(Placement, a_new_worker_gets_its_share) {
  World world(3);
  for (std::size_t i = 0; i < 90; ++i) world.add(i % 2, 0.1);
  ASSERT_TRUE(world.settle());
  EXPECT_LE(world.load_of(0), world.mean() * 1.25 + 1e-6);
  EXPECT_LE(world.load_of(1), world.mean() * 1.25 + 1e-6);
  EXPECT_EQ(world.done.size(), 16U);  // 45 and 45 of a mean of 30: 37 may stay
}

// Only a worker that is beyond the limit gives, but then what it takes to be well within it: a load that swings a
// little moves nothing more.
TEST(Placement, a_new_worker_of_a_large_pool_gets_half_of_its_share_at_least) {
  World world(13);
  world.options.starved_below = 0.5;
  for (std::size_t i = 0; i < 480; ++i) world.add(i % 12, 0.01);
  ASSERT_TRUE(world.settle());
  EXPECT_GE(world.load_of(12), world.mean() / 2);
}

TEST(Placement, who_gives_gives_enough_for_a_while) {
  World world(2);
  world.options.moves_per_worker = 64;
  for (int i = 0; i < 64; ++i) world.add(0, 0.1);
  for (int i = 0; i < 36; ++i) world.add(1, 0.1);
  ASSERT_TRUE(world.settle());
  EXPECT_EQ(world.done.size(), 9U);  // 64 to 55, of a mean of 50
  for (std::size_t i = 0; i < world.shards.size(); ++i) world.shards[i].load *= i % 2 == 0 ? 1.1 : 0.9;
  EXPECT_TRUE(world.plan().moves.empty());
}

TEST(Placement, two_moves_at_a_time_for_each_worker) {
  World world(4);
  for (int i = 0; i < 80; ++i) world.add(0, 0.1);
  const Plan plan = world.plan();
  EXPECT_EQ(plan.moves.size(), 2U);
  EXPECT_TRUE(world.plan(plan.moves).moves.empty());
  EXPECT_EQ(world.plan({plan.moves[0]}).moves.size(), 1U);
}

TEST(Placement, moves_what_removes_most_for_its_bytes) {
  World world(2);
  world.add(0, 0.4, 1U << 30);
  world.add(0, 0.4, 1U << 20);
  world.add(0, 0.2, 1U << 30);
  world.add(1, 0.1);
  const Plan plan = world.plan();
  ASSERT_FALSE(plan.moves.empty());
  EXPECT_EQ(plan.moves[0].shard, ShardId(1));
}

TEST(Placement, a_dead_workers_shards_all_fail_over_at_once_to_the_least_loaded) {
  World world(3);
  for (int i = 0; i < 40; ++i) world.add(0, 0.1);
  for (int i = 0; i < 10; ++i) world.add(1, 0.1);
  for (int i = 0; i < 10; ++i) world.add(2, 0.1);
  world.workers[0].dead = true;
  const Plan plan = world.plan();
  ASSERT_EQ(plan.failovers.size(), 2U);
  for (const Failover& failover : plan.failovers) {
    EXPECT_EQ(failover.victim, id(0));
    EXPECT_EQ(failover.shards.size(), 20U);
  }
  EXPECT_TRUE(plan.moves.empty());
}

TEST(Placement, a_dead_worker_has_four_successors_if_it_was_busy_and_else_two) {
  World world(12);
  for (int i = 0; i < 40; ++i) world.add(0, 0.1);
  world.workers[0].dead = true;
  const Plan plan = world.plan();
  ASSERT_EQ(plan.failovers.size(), 4U);
  for (const Failover& failover : plan.failovers) EXPECT_EQ(failover.shards.size(), 10U);
  for (PlacedShard& shard : world.shards) shard.load = 0.001;
  EXPECT_EQ(world.plan().failovers.size(), 2U);
}

TEST(Placement, a_failover_is_reassigned_only_if_its_worker_dies) {
  World world(3);
  world.add(0, 0.1);
  world.workers[0].dead = true;
  const Move failover{ShardId(0), id(0), id(1)};
  EXPECT_TRUE(world.plan({failover}).failovers.empty());
  world.workers[1].dead = true;
  const Plan plan = world.plan({failover});
  ASSERT_EQ(plan.failovers.size(), 1U);
  EXPECT_EQ(plan.failovers[0].by, id(2));
}

TEST(Placement, shards_of_nobody_and_of_strangers_find_an_owner) {
  World world(1);
  world.add(8, 0.1);
  world.add(8, 0.1);
  world.shards[0].owner = WorkerId{};
  const Plan plan = world.plan();
  ASSERT_EQ(plan.failovers.size(), 2U);
  EXPECT_EQ(plan.failovers[0].victim, WorkerId{});
  EXPECT_EQ(plan.failovers[0].by, id(0));
  EXPECT_EQ(plan.failovers[1].victim, id(8));
}

TEST(Placement, an_owner_that_is_not_known_yet_is_left_alone) {
  World world(2);
  for (int i = 0; i < 20; ++i) world.add(0, 0.1);
  world.workers[0].takes = false;
  const Plan plan = world.plan();
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_TRUE(plan.failovers.empty());
}

TEST(Placement, without_a_living_worker_nothing_can_be_done) {
  World world(1);
  world.add(0, 0.1);
  world.workers[0].dead = true;
  EXPECT_TRUE(world.plan().failovers.empty());
}

TEST(Placement, a_draining_worker_is_emptied_before_anything_is_balanced) {
  World world(3);
  for (int i = 0; i < 4; ++i) world.add(0, 0.1);
  for (int i = 0; i < 20; ++i) world.add(1, 0.1);
  world.workers[0].leaves = true;
  const Plan plan = world.plan();
  ASSERT_EQ(plan.moves.size(), 2U);
  for (const Move& move : plan.moves) {
    EXPECT_EQ(move.from, id(0));
    EXPECT_EQ(move.to, id(2));
  }
  ASSERT_TRUE(world.settle());
  EXPECT_EQ(world.load_of(0), 0);
}

TEST(Placement, the_last_worker_that_takes_shards_drains_nowhere) {
  World world(1);
  world.add(0, 0.1);
  world.workers[0].leaves = true;
  EXPECT_TRUE(world.plan().moves.empty());
}

TEST(Placement, a_hot_shard_is_left_where_it_is_and_alone) {
  World world(4);
  world.add(0, 4.0, 1);
  for (std::size_t i = 0; i < 80; ++i) world.add(i % 4, 0.025);
  ASSERT_TRUE(world.settle());
  EXPECT_EQ(world.shards[0].owner, id(0));
  EXPECT_LE(world.load_of(0), 4.0 + 0.05);
  for (std::size_t i = 1; i < 4; ++i) EXPECT_LE(world.load_of(i), 2.0 / 3 * 1.25 + 1e-6);
}

TEST(Placement, two_hot_shards_part) {
  World world(4);
  world.add(0, 4.0);
  world.add(0, 3.0);
  for (std::size_t i = 0; i < 80; ++i) world.add(i % 4, 0.025);
  ASSERT_TRUE(world.settle());
  EXPECT_NE(world.shards[0].owner, world.shards[1].owner);
  const std::size_t moved = std::ranges::count_if(
      world.done, [](const Move& move) { return move.shard == ShardId(0) || move.shard == ShardId(1); });
  EXPECT_EQ(moved, 1U);
}

TEST(Placement, a_worker_of_more_cores_gets_more) {
  World world(2);
  world.workers[1].cores = 3;
  for (int i = 0; i < 80; ++i) world.add(0, 0.1);
  ASSERT_TRUE(world.settle());
  EXPECT_LE(world.load_of(0), 2.5 + 1e-6);
  EXPECT_LE(world.load_of(1), 7.5 + 1e-6);
}

TEST(Placement, idle_shards_are_spread_too) {
  World world(2);
  world.options.shard_weight = PlacementOptions{}.shard_weight;
  for (int i = 0; i < 1024; ++i) world.add(0, 0);
  ASSERT_TRUE(world.settle());
  EXPECT_EQ(world.done.size(), 384U);  // 640 is a quarter above 512
}

// ---- properties

World any_world(std::size_t workers, double load_max) {
  World world(workers);
  const auto count = static_cast<std::size_t>(*rc::gen::inRange(1, 200));
  for (std::size_t i = 0; i < count; ++i)
    world.add(static_cast<std::size_t>(*rc::gen::inRange<std::uint64_t>(0, workers)),
              *rc::gen::inRange(1, 1000) * load_max / 1000, static_cast<std::uint64_t>(*rc::gen::inRange(0, 1 << 24)));
  return world;
}

TEST(Placement, ends_within_bounds_and_moves_no_more_than_needed) {
  EXPECT_TRUE(rc::check("small shards", [] {
    const auto workers = static_cast<std::size_t>(*rc::gen::inRange(1, 9));
    World world = any_world(workers, 1.0);
    double largest = 0;
    for (const PlacedShard& shard : world.shards) largest = std::max(largest, shard.load);
    RC_PRE(largest <= world.mean() / 10);
    double needed = 0;
    for (std::size_t i = 0; i < workers; ++i)
      if (const double load = world.load_of(i); load > 1.25 * world.mean())
        needed += load - 1.10 * world.mean() + largest;
    RC_ASSERT(world.settle());
    for (std::size_t i = 0; i < workers; ++i) RC_ASSERT(world.load_of(i) <= 1.25 * world.mean() + 1e-6);
    double moved = 0;
    std::set<std::uint16_t> once;
    for (const Move& move : world.done) {
      RC_ASSERT(once.insert(move.shard.value()).second);
      moved += world.shards[move.shard.value()].load;
    }
    RC_ASSERT(moved <= needed + 1e-6);
  }));
}

TEST(Placement, settles_whatever_happens) {
  EXPECT_TRUE(rc::check("any shards, any workers", [] {
    const auto workers = static_cast<std::size_t>(*rc::gen::inRange(1, 9));
    World world = any_world(workers, 1.0);
    for (int hot = *rc::gen::inRange(0, 3); hot > 0; --hot) world.add(0, *rc::gen::inRange(1, 100));
    for (PlacedWorker& worker : world.workers) {
      worker.cores = *rc::gen::inRange(1, 5);
      worker.leaves = *rc::gen::inRange(0, 4) == 0;
      worker.dead = *rc::gen::inRange(0, 4) == 0;
    }
    world.workers[0].leaves = false;
    world.workers[0].dead = false;
    RC_ASSERT(world.settle());
    for (const PlacedShard& shard : world.shards) {
      const auto owner = std::ranges::find(world.workers, shard.owner, &PlacedWorker::worker);
      RC_ASSERT(owner != world.workers.end() && !owner->leaves && !owner->dead);
    }
  }));
}

TEST(Placement, never_has_more_moves_at_a_time_than_allowed) {
  EXPECT_TRUE(rc::check("two for each worker", [] {
    const auto workers = static_cast<std::size_t>(*rc::gen::inRange(2, 9));
    World world = any_world(workers, 1.0);
    for (std::size_t i = 1; i < workers; ++i) world.workers[i].leaves = *rc::gen::inRange(0, 3) == 0;
    std::vector<Move> under_way;
    for (int round = 0; round < 4; ++round) {
      for (const Move& move : world.plan(under_way).moves) under_way.push_back(move);
      std::map<WorkerId, int> count;
      std::set<std::uint16_t> moving;
      for (const Move& move : under_way) {
        RC_ASSERT(++count[move.from] <= 2);
        RC_ASSERT(++count[move.to] <= 2);
        RC_ASSERT(moving.insert(move.shard.value()).second);
      }
      if (!under_way.empty()) {
        world.give(under_way.front().shard, under_way.front().to);
        under_way.erase(under_way.begin());
      }
    }
  }));
}

}  // namespace
}  // namespace zef::controller
