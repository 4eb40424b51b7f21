#include "costs/cost_meter.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "store/memory_store.h"
#include "store/metered_store.h"

namespace zef::costs {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

PriceSheet sheet() {
  PriceSheet prices;
  prices.prices["million_puts"] = {.dollars = 5, .date = {}, .source = {}};
  prices.prices["core_hour"] = {.dollars = 0.1, .date = {}, .source = {}};
  return prices;
}

double dollars(const Rates& rates, std::string_view price) {
  for (const Rates::Class& one : rates.classes)
    if (one.price == price) return one.dollars;
  return -1;
}

// Half an hour of one worker, which ended at half past ten.
Registry half_an_hour(const Usage& used) {
  const WallTime ten = WallTime(hours(24 * 365 * 50 + 10));
  ProcessInfo process;
  process.role = "worker";
  process.began = ten;
  process.seen = ten + minutes(30);
  return {.processes = {process}, .history = {{.role = "worker", .from = ten, .length = hours(1), .used = used}}};
}
const WallTime eleven = WallTime(hours(24 * 365 * 50 + 11));

TEST(Rates, are_those_of_an_hour_by_class_of_cost) {
  const Registry all = half_an_hour({.puts = 1'000'000, .lists = 7, .operations = 2'000'000, .fees = 300});
  const auto rates = rates_of(all, {.sheet = sheet(), .bill = {.cores_min = 2}, .unit_dollars = 0.01}, eleven);
  ASSERT_TRUE(rates);
  EXPECT_DOUBLE_EQ(dollars(*rates, "million_puts"), 10);
  EXPECT_DOUBLE_EQ(dollars(*rates, "core_hour"), 0.2);
  EXPECT_EQ(dollars(*rates, "million_lists"), -1);  // the sheet has no such price
  EXPECT_DOUBLE_EQ(rates->fees, 600);
  EXPECT_DOUBLE_EQ(rates->income.value(), 6);
  EXPECT_DOUBLE_EQ(rates->per_million.value(), 2.55);
  EXPECT_EQ(rates->until, eleven - minutes(30));
}

TEST(Rates, leave_out_what_nobody_knows) {
  const auto idle = rates_of(half_an_hour({.puts = 1}), {.sheet = sheet(), .bill = {}, .unit_dollars = 0}, eleven);
  ASSERT_TRUE(idle);
  EXPECT_FALSE(idle->income);
  EXPECT_FALSE(idle->per_million);
  EXPECT_FALSE(rates_of({}, {.sheet = sheet(), .bill = {}}, eleven));
  EXPECT_FALSE(rates_of(half_an_hour({.puts = 1}), {.sheet = sheet(), .bill = {}}, eleven + hours(1)));
}

TEST(CostMeter, reads_now_and_then_while_it_falls_to_this_process) {
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  const auto bucket = std::make_shared<store::MemoryState>();
  store::MeteredStore of_worker{store::make_memory_store(executor, bucket), executor};
  store::MeteredStore own{store::make_memory_store(executor, bucket), executor};
  ProcessRecord record(executor, rng, of_worker,
                       {.role = "worker", .name = "w0", .usage = [] { return Usage{.puts = 100}; }});
  record.start();
  bool leads = false;
  CostMeter meter(executor, own, {.prices = {.sheet = sheet(), .bill = {}}, .measures = [&leads] { return leads; }});
  meter.start();
  executor.advance(hours(1));
  EXPECT_EQ(own.metrics().list.requests, 0U);
  EXPECT_FALSE(meter.rates());

  leads = true;
  executor.advance(seconds(35));
  EXPECT_EQ(own.metrics().list.requests, 1U);
  ASSERT_TRUE(meter.rates());
  EXPECT_GT(dollars(*meter.rates(), "million_puts"), 0);
  executor.advance(hours(1));
  EXPECT_LE(own.metrics().list.requests, 7U);
  EXPECT_GE(own.metrics().list.requests, 6U);

  leads = false;
  executor.advance(seconds(2));
  EXPECT_FALSE(meter.rates());
}

}  // namespace
}  // namespace zef::costs
