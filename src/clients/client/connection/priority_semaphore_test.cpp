#include "client/connection/priority_semaphore.h"

#include <gtest/gtest.h>

#include <string>

#include "base/testing/manual_executor.h"

namespace zef::client {
namespace {

struct PrioritySemaphoreTest : ::testing::Test {
  zef::testing::ManualExecutor executor;
  PrioritySemaphore semaphore{executor, 2};
  std::string log;
  Event go_on{executor};

  Task<void> pass(char name, bool finishes) {
    const auto position = co_await semaphore.enter(finishes);
    log += name;
    co_await go_on.wait();
  }
};

TEST_F(PrioritySemaphoreTest, limits_holders_and_prefers_finishing_operations) {
  TaskScope scope;
  for (const char name : {'a', 'b', 'c', 'd'}) scope.spawn(pass(name, false));
  scope.spawn(pass('F', true));
  executor.run();
  EXPECT_EQ(log, "ab");
  go_on.set();
  executor.run();
  EXPECT_EQ(log, "abFcd");
}

TEST_F(PrioritySemaphoreTest, a_cancelled_waiter_leaks_no_permit) {
  TaskScope scope;
  {
    TaskScope impatient;
    scope.spawn(pass('a', false));
    impatient.spawn(pass('b', false));
    impatient.spawn(pass('c', false));  // waits
    scope.spawn(pass('d', false));
    executor.run();
    EXPECT_EQ(log, "ab");
  }
  executor.run();
  EXPECT_EQ(log, "abd");
  go_on.set();
  executor.run();
  TaskScope later;
  later.spawn(pass('e', false));
  later.spawn(pass('f', false));
  EXPECT_EQ(log, "abdef");
}

// Its turn has come, but it is gone before it could go on.
TEST_F(PrioritySemaphoreTest, an_unclaimed_permit_goes_to_the_next_waiter) {
  TaskScope scope;
  auto impatient = std::make_unique<TaskScope>();
  auto first = std::make_unique<TaskScope>();
  first->spawn(pass('a', false));
  scope.spawn(pass('b', false));
  impatient->spawn(pass('c', false));
  scope.spawn(pass('d', false));
  first.reset();
  impatient.reset();
  executor.run();
  EXPECT_EQ(log, "abd");
}

}  // namespace
}  // namespace zef::client
