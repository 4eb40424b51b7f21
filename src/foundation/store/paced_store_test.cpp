#include "store/paced_store.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "store/conformance_probe.h"
#include "store/memory_store.h"
#include "store/open_store.h"

namespace zef::store {
namespace {

using namespace std::chrono_literals;

class Paced : public ::testing::Test {
 protected:
  // How long a call takes that must succeed.
  template <class T>
  Duration time_of(Task<T> call) {
    const MonotonicTime began = executor_.now();
    TaskScope scope;
    scope.spawn([](Task<T> running) -> Task<> { EXPECT_TRUE(co_await std::move(running)); }(std::move(call)));
    for (executor_.advance(0ms); scope.running() > 0;) executor_.advance(100ms);
    return executor_.now() - began;
  }
  Duration create(std::string key) { return time_of(paced_.put_if_absent(std::move(key), content(Bytes(1)))); }

  zef::testing::ManualExecutor executor_;
  PacedStore paced_{make_memory_store(executor_, std::make_shared<MemoryState>()), executor_};
};

TEST_F(Paced, delays_only_the_next_change_of_the_same_object) {
  EXPECT_EQ(create("a"), 0s);
  EXPECT_EQ(create("b"), 0s);
  EXPECT_EQ(time_of(paced_.get("a")), 0s);
  executor_.advance(300ms);
  EXPECT_EQ(time_of(paced_.del("a")), 700ms);
  EXPECT_EQ(create("a"), 1s);
  EXPECT_EQ(create("b"), 0s);  // it exists, so this is no change
  EXPECT_EQ(time_of(paced_.del("b")), 0s);
}

TEST_F(Paced, passes_the_probe_in_two_seconds) {
  zef::testing::SeededRng rng(1);
  EXPECT_EQ(time_of(probe(paced_, executor_, rng, "")), 2s);
}

TEST_F(Paced, is_for_google_and_cloudflare) {
  EXPECT_TRUE(limits_writes_per_object("gcs://bucket/a"));
  EXPECT_TRUE(limits_writes_per_object("s3://bucket/a?endpoint=https://account.r2.cloudflarestorage.com"));
  EXPECT_FALSE(limits_writes_per_object("s3://bucket/a"));
}

}  // namespace
}  // namespace zef::store
