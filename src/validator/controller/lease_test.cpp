#include "controller/lease.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "controller/lease_health.h"
#include "store/memory_store.h"
#include "store/metered_store.h"

namespace zef::controller {
namespace {

using std::chrono::seconds;
using zef::testing::ManualExecutor;
using zef::testing::SeededRng;

class LeaseTest : public ::testing::Test {
 protected:
  ManualExecutor executor;
  std::shared_ptr<store::MemoryState> bucket = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, bucket);
  SeededRng rng{1};
  Lease first{executor, rng, *store, {.name = "first"}};
  Lease second{executor, rng, *store, {.name = "second"}};

  void tick(Lease& lease) { executor.run_until(lease.tick()); }
};

TEST_F(LeaseTest, the_first_who_comes_holds_it_as_long_as_it_writes) {
  for (int i = 0; i < 60; ++i) {
    tick(first);
    tick(second);
    EXPECT_TRUE(first.held());
    EXPECT_FALSE(second.held());
    executor.advance(seconds(1));
  }
  EXPECT_EQ(second.holder_name(), "first");
}

TEST_F(LeaseTest, a_lease_that_stands_still_is_taken_after_its_holder_has_stopped_believing) {
  tick(first);
  tick(second);
  int waited = 0;
  while (!second.held()) {
    executor.advance(seconds(1));
    ++waited;
    tick(second);
    EXPECT_FALSE(first.held() && second.held());
    ASSERT_LE(waited, 10);
  }
  EXPECT_EQ(waited, 5);
  tick(first);  // it wakes up
  EXPECT_FALSE(first.held());
  EXPECT_TRUE(second.held());
}

TEST_F(LeaseTest, says_whether_its_holder_runs_a_healer) {
  const auto heals = [this] { return executor.run_until(read_lease_health(executor, *store)).value().heals; };
  Lease healing{executor, rng, *store, {.name = "healing", .heals = true}};
  tick(healing);
  tick(first);  // knocks
  EXPECT_TRUE(heals());
  executor.run_until(healing.give_up());
  tick(first);
  ASSERT_TRUE(first.held());
  EXPECT_FALSE(heals());
}

TEST_F(LeaseTest, says_whether_its_holder_is_of_an_earlier_release) {
  const auto outdated = [this] { return executor.run_until(read_lease_health(executor, *store)).value().outdated; };
  ASSERT_TRUE(bucket->put_if_absent(lease_key, store::content(codec::encode(LeaseObject{.version = 1}))));
  EXPECT_TRUE(outdated());
  tick(first);
  ASSERT_TRUE(first.held());
  EXPECT_FALSE(outdated());
}

TEST_F(LeaseTest, one_who_has_just_come_watches_for_as_long_as_anybody) {
  tick(first);
  executor.advance(seconds(100));  // nobody knows for how long it stood still
  tick(second);
  EXPECT_FALSE(second.held());
  executor.advance(seconds(5));
  tick(second);
  EXPECT_TRUE(second.held());
}

TEST_F(LeaseTest, a_jump_of_the_wall_clock_changes_nothing) {
  tick(first);
  tick(second);
  executor.jump_wall(std::chrono::hours(1000));
  tick(second);
  EXPECT_FALSE(second.held());
  EXPECT_TRUE(first.held());
}

TEST_F(LeaseTest, a_lease_given_up_is_free_at_once) {
  tick(first);
  executor.run_until(first.give_up());
  EXPECT_FALSE(first.held());
  tick(second);
  EXPECT_TRUE(second.held());
  tick(first);
  EXPECT_FALSE(first.held());
}

TEST_F(LeaseTest, giving_up_what_another_holds_takes_nothing_from_it) {
  tick(first);
  tick(second);
  executor.advance(seconds(5));
  tick(second);
  executor.run_until(first.give_up());
  tick(second);
  EXPECT_TRUE(second.held());
}

TEST_F(LeaseTest, of_two_who_take_it_at_once_one_gets_it) {
  TaskScope scope;
  scope.spawn(first.tick());
  scope.spawn(second.tick());
  executor.run_until_idle();
  EXPECT_NE(first.held(), second.held());
}

TEST_F(LeaseTest, without_the_store_the_holder_stops_believing) {
  tick(first);
  executor.advance(seconds(4));
  EXPECT_FALSE(first.held());
  tick(first);
  EXPECT_TRUE(first.held());
}

class LeaseCost : public LeaseTest {
 protected:
  store::MeteredStore metered{store::make_memory_store(executor, bucket), executor};
  Lease holder{executor, rng, metered, {.name = "holder"}};

  std::uint64_t puts_in(std::chrono::minutes time, std::vector<Lease*> others = {}) {
    const std::uint64_t before = metered.metrics().put.requests;
    for (seconds done{0}; done < time; ++done) {
      tick(holder);
      for (Lease* other : others) tick(*other);
      EXPECT_TRUE(holder.held());
      for (const Lease* other : others) EXPECT_FALSE(other->held());
      executor.advance(seconds(1));
    }
    return metered.metrics().put.requests - before;
  }
};

TEST_F(LeaseCost, is_no_write_while_nobody_watches) {
  EXPECT_EQ(puts_in(std::chrono::minutes(60)), 1U);
  EXPECT_LE(metered.metrics().get.requests, 60U * 31);
}

TEST_F(LeaseCost, is_a_write_in_two_seconds_for_those_who_watch_and_ends_some_time_after_they_have_gone) {
  (void)puts_in(std::chrono::minutes(1));
  const std::uint64_t watched = puts_in(std::chrono::minutes(60), {&first, &second});
  EXPECT_GT(watched, 60U * 25);
  EXPECT_LT(watched, 60U * 31);
  (void)puts_in(std::chrono::minutes(10));
  EXPECT_EQ(puts_in(std::chrono::minutes(10)), 0U);
}

TEST_F(LeaseCost, a_holder_that_only_reads_loses_the_lease_as_soon_as_another) {
  (void)puts_in(std::chrono::minutes(5));
  tick(holder);  // the last that it does
  int waited = 0;
  for (tick(first); !first.held(); tick(first)) {
    executor.advance(seconds(1));
    EXPECT_FALSE(holder.held() && first.held());
    ASSERT_LE(++waited, 10);
  }
  EXPECT_EQ(waited, 5);
  EXPECT_FALSE(holder.held());
}

TEST_F(LeaseCost, the_successor_of_a_leader_that_exits_keeps_the_lease_against_the_other_standby) {
  (void)puts_in(std::chrono::minutes(1), {&first, &second});
  executor.run_until(holder.give_up());
  for (int i = 0; i < 1500; ++i) {
    tick(first);
    tick(second);
    ASSERT_TRUE(first.held()) << i;
    executor.advance(seconds(1));
  }
  EXPECT_EQ(second.terms(), 0U);
  EXPECT_EQ(first.takeovers(), 0U);
}

// A standby that has knocked at the former holder may miss the change, and then does not knock again.
TEST_F(LeaseCost, a_successor_renews_without_a_knock) {
  tick(first);
  executor.run_until(first.give_up());
  EXPECT_GT(puts_in(std::chrono::minutes(1)), 25U);
}

TEST_F(LeaseCost, a_standby_that_was_paused_for_long_knocks_before_it_counts) {
  (void)puts_in(std::chrono::minutes(1), {&first});
  (void)puts_in(std::chrono::minutes(15));
  (void)puts_in(std::chrono::minutes(1), {&first});
  EXPECT_EQ(first.terms(), 0U);
}

TEST_F(LeaseTest, three_takeovers_in_five_minutes_are_flapping) {
  const auto health = [this] { return executor.run_until(read_lease_health(executor, *store)).value(); };
  tick(first);
  ASSERT_TRUE(bucket->put_if_absent("controller/takeovers", store::content(Bytes{9, 9})));
  for (unsigned i = 0; i < 3; ++i) {
    EXPECT_FALSE(health().flapping());
    EXPECT_EQ(executor.run_until(record_takeover(executor, *store)).size(), i + 1);
    executor.advance(seconds(100));
  }
  executor.jump_wall(-seconds(1));
  EXPECT_TRUE(health().flapping());
  EXPECT_EQ(health().holder, "first");
  executor.advance(seconds(2));
  EXPECT_EQ(health().takeovers, 2U);
}

Task<> tick_every_second(Executor& executor, Lease& lease) {
  for (;;) {
    co_await lease.tick();
    co_await sleep_for(executor, seconds(1));
  }
}

TEST_F(LeaseTest, a_knock_tells_a_live_holder_from_a_killed_one) {
  const auto responds = [this] { return executor.run_until(lease_holder_responds(executor, rng, *store)).value(); };
  EXPECT_FALSE(responds());
  TaskScope scope;
  scope.spawn(tick_every_second(executor, first));
  executor.advance(seconds(30));
  EXPECT_TRUE(responds());
  EXPECT_TRUE(first.held());
  scope.clear();
  EXPECT_FALSE(responds());
}

TEST_F(LeaseTest, damaged_bytes_are_nobodys_lease) {
  tick(first);
  bucket->damage("controller/lease", Bytes{1, 2, 3});
  tick(second);
  EXPECT_TRUE(second.held());
}

TEST_F(LeaseTest, an_old_holder_is_not_believed_after_a_restart) {
  tick(first);
  Lease again{executor, rng, *store, {.name = "first"}};
  tick(again);
  EXPECT_FALSE(again.held());
  EXPECT_TRUE(first.held());
}

}  // namespace
}  // namespace zef::controller
