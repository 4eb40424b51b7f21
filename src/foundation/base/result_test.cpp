#include "base/result.h"

#include <gtest/gtest.h>

#include <memory>

#include "base/task.h"

namespace zef {
namespace {

Result<std::unique_ptr<int>> boxed(int number, int& calls) {
  ++calls;
  if (number < 0) return fail(ErrorKind::invalid_input, std::to_string(number));
  return std::make_unique<int>(number);
}

Result<int> second_of(int first, int second, int& calls) {
  ZEF_TRY(boxed(first, calls));
  ZEF_TRY_ASSIGN(const auto& box, boxed(second, calls));
  return *box;
}

Task<Result<std::unique_ptr<int>>> boxed_later(int number, int& calls) { co_return boxed(number, calls); }

Task<Result<int>> second_of_later(int first, int second, int& calls) {
  ZEF_CO_TRY(co_await boxed_later(first, calls));
  ZEF_CO_TRY_ASSIGN(const auto& box, co_await boxed_later(second, calls));
  co_return *box;
}

Result<int> second_of_awaited(int first, int second, int& calls) {
  Result<int> result = fail(ErrorKind::cancelled, "not finished");
  TaskScope scope;
  scope.spawn([](Task<Result<int>> task, Result<int>& into) -> Task<void> { into = co_await std::move(task); }(
                                                                second_of_later(first, second, calls), result));
  return result;
}

TEST(TrySet, moves_a_value_and_keeps_the_target_after_an_error) {
  std::unique_ptr<int> target;
  const auto set = [&](Result<std::unique_ptr<int>> source) -> Result<void> {
    ZEF_TRY_SET(target, std::move(source));
    return {};
  };
  ASSERT_TRUE(set(std::make_unique<int>(7)));
  EXPECT_EQ(set(fail(ErrorKind::io, "lost")).error().message, "lost");
  EXPECT_EQ(*target, 7);
}

TEST(Try, evaluates_each_expression_once_and_returns_the_first_error) {
  for (const auto run : {second_of, second_of_awaited}) {
    int calls = 0;
    EXPECT_EQ(run(1, 2, calls).value(), 2);
    EXPECT_EQ(std::exchange(calls, 0), 2);
    EXPECT_EQ(run(-1, -2, calls).error().message, "-1");
    EXPECT_EQ(std::exchange(calls, 0), 1);
    EXPECT_EQ(run(1, -2, calls).error().message, "-2");
    EXPECT_EQ(calls, 2);
  }
}

}  // namespace
}  // namespace zef
