#include "store/blocking_pool.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef::store {
namespace {

TEST(BlockingPool, returns_the_result_of_a_call_on_another_thread) {
  zef::testing::ManualExecutor executor;
  BlockingPool pool(1, 1);
  const auto thread = executor.run_until(pool.run(executor, [] { return std::this_thread::get_id(); }));
  EXPECT_NE(thread.value(), std::this_thread::get_id());
}

}  // namespace
}  // namespace zef::store
