#include "client/priority_semaphore.h"

#include <gtest/gtest.h>

#include <string>

#include "base/testing/manual_executor.h"

namespace zef::client {
namespace {

struct TurnstileTest : ::testing::Test {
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

TEST_F(TurnstileTest, lets_so_many_through_and_those_that_finish_first) {
  TaskScope scope;
  for (const char name : {'a', 'b', 'c', 'd'}) scope.spawn(pass(name, false));
  scope.spawn(pass('F', true));
  executor.run();
  EXPECT_EQ(log, "ab");
  go_on.set();
  executor.run();
  EXPECT_EQ(log, "abFcd");
}

TEST_F(TurnstileTest, whoever_goes_away_takes_no_place_with_him) {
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
TEST_F(TurnstileTest, a_turn_that_nobody_takes_goes_to_the_next) {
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
