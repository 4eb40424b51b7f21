#include "worker/requests/bulk_budget.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef::worker {
namespace {

using namespace std::chrono_literals;

struct BulkBudgetTest : ::testing::Test {
  zef::testing::ManualExecutor executor;
  BulkOptions options;
  BulkBudget budget{executor, options};
  std::map<std::uint64_t, std::size_t> served;  // by address
  TaskScope scope;

  Task<> repeat(std::uint64_t address, std::size_t reads, std::size_t bytes) {
    for (;;) {
      const bool entered = co_await budget.enter({.address = address});
      co_await sleep_for(executor, 20ms);
      if (!entered) continue;
      ++served[address];
      budget.spend_reads({.address = address}, reads);
      budget.spend_bytes({.address = address}, bytes);
      budget.leave();
    }
  }
  void flood(std::uint64_t address, int streams, std::size_t reads, std::size_t bytes) {
    for (int i = 0; i < streams; ++i) scope.spawn(repeat(address, reads, bytes));
  }
};

TEST_F(BulkBudgetTest, a_flood_gets_the_rate_of_reads_and_one_burst) {
  flood(1, 128, 10, 0);
  executor.advance(100s);
  EXPECT_NEAR(static_cast<double>(served[1] * 10), 100 * options.reads_per_second + options.reads_burst, 50);
}

TEST_F(BulkBudgetTest, a_flood_gets_the_rate_of_bytes_and_one_burst) {
  constexpr std::size_t page = 1U << 20;
  EXPECT_TRUE(budget.has_spare_bytes({.address = 1}));
  flood(1, 128, 0, page);
  executor.advance(100s);
  EXPECT_NEAR(static_cast<double>(served[1] * page), 100 * options.bytes_per_second + options.bytes_burst, 5 * page);
  EXPECT_FALSE(budget.has_spare_bytes({.address = 1}));
}

TEST_F(BulkBudgetTest, rest_earns_no_more_than_the_burst) {
  executor.advance(1h);
  flood(1, 128, 10, 0);
  executor.advance(2s);
  EXPECT_LE(static_cast<double>(served[1] * 10), 2 * options.reads_per_second + options.reads_burst + 50);
}

TEST_F(BulkBudgetTest, a_flood_leaves_another_client_its_share) {
  flood(1, 1000, 10, 0);
  flood(2, 8, 10, 0);
  executor.advance(100s);
  EXPECT_GT(served[2], served[1] / 2);
}

TEST_F(BulkBudgetTest, small_queries_do_not_wait_for_the_debt_of_another_address) {
  flood(1, 8, 0, 1U << 20);
  flood(2, 1, 0, 1000);
  executor.advance(100s);
  EXPECT_GT(served[2], 4500U) << "it takes 20 ms for each";
}

TEST_F(BulkBudgetTest, any_number_of_addresses_shares_the_rate) {
  for (std::uint64_t address = 0; address < options.addresses_max + 100; ++address) flood(address, 1, 10, 0);
  executor.advance(200s);
  served.clear();
  executor.advance(500s);
  std::size_t reads = 0;
  for (const auto& [address, count] : served) reads += count * 10;
  EXPECT_NEAR(static_cast<double>(reads) / 500, options.reads_per_second, options.reads_per_second / 10);
}

}  // namespace
}  // namespace zef::worker
