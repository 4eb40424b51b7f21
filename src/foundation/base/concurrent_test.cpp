#include "base/concurrent.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef {
namespace {

TEST(SpawnAndWait, leaves_a_late_task_running) {
  zef::testing::ManualExecutor executor;
  TaskScope scope;
  constexpr Duration second = std::chrono::seconds(1);
  EXPECT_TRUE(executor.run_until(spawn_and_wait(executor, scope, sleep_for(executor, second), 2 * second)));
  EXPECT_FALSE(executor.run_until(spawn_and_wait(executor, scope, sleep_for(executor, 2 * second), second)));
  EXPECT_EQ(scope.running(), 1U);
}

}  // namespace
}  // namespace zef
