#include "costs/process_registry.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "costs/account.h"
#include "store/memory_store.h"
#include "store/metered_store.h"

namespace zef::costs {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using zef::testing::ManualExecutor;
using zef::testing::SeededRng;

class ProcessRegister : public ::testing::Test {
 protected:
  ManualExecutor executor;
  SeededRng rng{1};
  std::shared_ptr<store::MemoryState> bucket = std::make_shared<store::MemoryState>();
  store::MeteredStore store{store::make_memory_store(executor, bucket), executor};

  ProcessRecord::Options options(const std::string& name, std::uint64_t& puts) {
    return {.role = "worker", .name = name, .usage = [&puts] { return Usage{.puts = puts}; }};
  }
  Registry read() { return executor.run_until(read_registry(store)).value(); }
  std::uint64_t all_puts() {
    std::uint64_t sum = 0;
    for (const UsagePeriod& period : read().history) sum += period.used.puts;
    return sum;
  }
};

TEST_F(ProcessRegister, says_who_lives_and_what_they_have_used) {
  std::uint64_t puts = 5;
  ProcessRecord record(executor, rng, store, options("w0", puts));
  record.set_fact("metrics", "127.0.0.1:9100");
  record.start();
  executor.run_until_idle();
  ASSERT_EQ(read().processes.size(), 1U);
  const ProcessInfo process = read().processes[0];
  EXPECT_EQ(process.name, "w0");
  EXPECT_EQ(process.facts.at("metrics"), "127.0.0.1:9100");
  EXPECT_TRUE(seems_alive(process, executor.wall_now()));
  EXPECT_TRUE(seems_alive(process, executor.wall_now() - minutes(1)));
  EXPECT_FALSE(seems_alive(process, executor.wall_now() - minutes(60)));  // its clock was ahead
  puts = 9;
  executor.advance(minutes(30));
  EXPECT_EQ(all_puts(), 9U);
  EXPECT_GE(read().processes[0].used.run_ms, 20U * 60'000);
}

TEST_F(ProcessRegister, misses_a_process_that_was_killed_and_keeps_what_it_used) {
  std::uint64_t puts = 5;
  {
    ProcessRecord record(executor, rng, store, options("w0", puts));
    record.start();
    executor.run_until_idle();
  }
  executor.advance(minutes(30));
  EXPECT_FALSE(seems_alive(read().processes[0], executor.wall_now()));
  EXPECT_FALSE(read().processes[0].ended);
  std::uint64_t again = 2;
  ProcessRecord next(executor, rng, store, options("w0", again));
  next.start();
  executor.run_until_idle();
  EXPECT_EQ(read().processes.size(), 2U);
  EXPECT_EQ(all_puts(), 7U);
}

TEST_F(ProcessRegister, tells_the_last_of_what_it_used_when_it_ends) {
  std::uint64_t puts = 5;
  ProcessRecord record(executor, rng, store, options("w0", puts));
  record.start();
  executor.run_until_idle();
  puts = 50;
  executor.run_until(record.end());
  EXPECT_EQ(all_puts(), 50U);
  EXPECT_TRUE(read().processes[0].ended);
}

TEST_F(ProcessRegister, loses_nothing_when_many_write_one_page_at_once) {
  std::uint64_t puts = 1;
  std::vector<std::unique_ptr<ProcessRecord>> records;
  for (int i = 0; i < 6; ++i) {  // of one name, so of one page
    records.push_back(std::make_unique<ProcessRecord>(executor, rng, store, options("w0", puts)));
    records.back()->start();
  }
  executor.advance(hours(2));
  EXPECT_EQ(read().processes.size(), 6U);
  EXPECT_EQ(all_puts(), 6U);
}

TEST_F(ProcessRegister, costs_an_idle_process_less_than_ten_puts_an_hour) {
  std::uint64_t puts = 0;
  ProcessRecord record(executor, rng, store, options("w0", puts));
  record.start();
  executor.advance(hours(1));
  const store::StoreMetrics before = store.metrics();
  executor.advance(hours(10));
  EXPECT_LT(store.metrics().put.requests - before.put.requests, 100U);
  EXPECT_GE(store.metrics().put.requests - before.put.requests, 60U);
  EXPECT_EQ(store.metrics().get.requests, before.get.requests);
}

TEST_F(ProcessRegister, begins_a_damaged_page_anew_and_leaves_one_of_a_later_release_alone) {
  std::uint64_t puts = 5;
  const std::string key = RegistryPage::key_of("worker", "w0");
  (void)executor.run_until(store.put_if_absent(key, store::content({9, 0, 0, 0, 1})));
  ProcessRecord record(executor, rng, store, options("w0", puts));
  record.start();
  executor.advance(hours(1));
  EXPECT_EQ(executor.run_until(store.get(key)).value()->bytes.size(), 5U);
  EXPECT_TRUE(read().processes.empty());
  bucket->damage(key, {1, 0, 0, 0, 1});
  ProcessRecord next(executor, rng, store, options("w0", puts));
  next.start();
  executor.run_until_idle();
  EXPECT_EQ(all_puts(), 5U);
}

constexpr hours year(24 * 365);

TEST_F(ProcessRegister, a_clock_that_is_corrected_after_the_start_bills_only_the_running_time) {
  for (const hours error : {-year, year}) {
    executor.advance(hours(48));
    const WallTime from = executor.wall_now() - hours(24);
    std::uint64_t puts = 0;
    executor.jump_wall(error);
    ProcessRecord record(executor, rng, store, options("w0", puts));
    executor.jump_wall(-error);
    record.start();
    executor.advance(minutes(30));
    executor.run_until(record.end());
    EXPECT_EQ(account_since(read(), from, executor.wall_now()).time, minutes(30));
  }
}

TEST_F(ProcessRegister, a_wake_with_a_clock_that_is_ahead_bills_no_rest_until_then) {
  const auto wake = [&] {
    ProcessRecord record(executor, rng, store, {.role = std::string(single_role), .name = "w0", .usage = {}});
    record.start();
    executor.advance(minutes(30));
    executor.run_until(record.end());
  };
  executor.jump_wall(year);
  wake();
  executor.jump_wall(-year);
  wake();
  const WallTime now = executor.wall_now();
  const UsageAccount account = account_since(without_future(read(), now), now - hours(24), now);
  EXPECT_EQ(account.time, minutes(30));
  EXPECT_EQ(account.until, now);
}

}  // namespace
}  // namespace zef::costs
