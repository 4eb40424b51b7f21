#include "store/renewed_keys.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"

namespace zef::store {
namespace {

Task<StoreResult<TemporaryCredentials<int>>> lend_until(WallTime end) { co_return TemporaryCredentials<int>{1, end}; }

TEST(RenewedKeys, stay_far_from_their_end_while_only_monitored) {
  using std::chrono::minutes;
  zef::testing::ManualExecutor executor;
  int loans = 0;
  RenewedKeys<int> keys(executor, [&] {
    ++loans;
    return lend_until(executor.wall_now() + minutes(60));
  });
  ASSERT_TRUE(executor.run_until(keys.get()));
  for (int minute = 0; minute < 150; ++minute) {
    executor.advance(minutes(1));
    ASSERT_GE(keys.end().value() - executor.wall_now(), minutes(4));
  }
  EXPECT_EQ(loans, 3);
}

TEST(RenewedKeys, lasting_refusals_do_not_flood_the_issuer) {
  zef::testing::ManualExecutor executor;
  int loans = 0;
  RenewedKeys<int> keys(executor, [&] {
    ++loans;
    return lend_until(executor.wall_now() + std::chrono::hours(1));
  });
  ASSERT_TRUE(executor.run_until(keys.get()));
  for (const int expected : {2, 3}) {
    for (int i = 0; i < 10; ++i) EXPECT_FALSE(executor.run_until(keys.replaced(1)));
    EXPECT_EQ(loans, expected);
    executor.advance(reissue_interval_min);
  }
}

}  // namespace
}  // namespace zef::store
