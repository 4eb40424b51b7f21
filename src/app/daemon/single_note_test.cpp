#include "daemon/single_note.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "store/memory_store.h"

namespace zef::daemon {
namespace {

TEST(ScrubRequest, is_served_once_even_if_each_wake_is_brief) {
  zef::testing::ManualExecutor executor;
  const auto store = store::make_memory_store(executor);
  ASSERT_TRUE(executor.run_until(request_scrub(*store)));
  int scrubs = 0;
  for (int wake = 0; wake < 2; ++wake) {
    TaskScope awake;
    awake.spawn(serve_scrub_requests(executor, *store, [&scrubs] { ++scrubs; }));
    executor.advance(std::chrono::seconds(1));
    EXPECT_EQ(scrubs, 1);
  }
}

}  // namespace
}  // namespace zef::daemon
