#include "ledger/objects/parallel.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef::ledger {
namespace {

// Flow 1 fails, and finishes before flow 0.
Task<Result<void>> fail_second_flow(Executor& executor, std::size_t i, std::vector<std::size_t>& finished) {
  co_await sleep_for(executor, std::chrono::seconds(i == 0 ? 5 : 1));
  finished.push_back(i);
  if (i == 1) co_return fail(ErrorKind::io, "second");
  co_return Result<void>{};
}

TEST(ParallelFlows, results_keep_their_order_and_errors) {
  zef::testing::ManualExecutor executor;
  std::vector<std::size_t> finished;
  const auto flow = [&](std::size_t i) { return fail_second_flow(executor, i, finished); };
  const auto results = executor.run_until(gather_results<Result<void>>(executor, 3, 2, flow));
  EXPECT_EQ(finished, (std::vector<std::size_t>{1, 2, 0}));
  EXPECT_TRUE(results.at(0) && !results.at(1) && results.at(2));
}

TEST(ParallelFlows, an_error_stops_new_flows_but_not_running_ones) {
  zef::testing::ManualExecutor executor;
  std::vector<std::size_t> finished;
  const auto flow = [&](std::size_t i) { return fail_second_flow(executor, i, finished); };
  const auto outcome = executor.run_until(run_until_error(executor, 3, 2, flow));
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().message, "second");
  EXPECT_EQ(finished, (std::vector<std::size_t>{1, 0}));
}

}  // namespace
}  // namespace zef::ledger
