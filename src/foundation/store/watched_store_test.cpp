#include "store/watched_store.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "store/forwarding_store.h"
#include "store/memory_store.h"

namespace zef::store {
namespace {

using namespace std::chrono_literals;

// A store whose writes, or all requests, fail or stay unanswered.
class Ailing final : public ForwardingStore {
 public:
  Ailing(ObjectStore& inner, Executor& executor) : ForwardingStore(inner), never_(executor) {}
  std::optional<StoreError> writes_fail, reads_fail, deletions_fail;
  bool silent = false;
  std::string archived;         // a key
  std::size_t room = SIZE_MAX;  // for the bytes of one object
  int puts = 0;

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override {
    ++puts;
    if (silent) co_await never_.wait();
    if (writes_fail) co_return std::unexpected(*writes_fail);
    if (bytes->size() > room) co_return std::unexpected(StoreError{StoreErrorKind::denied, "no space left"});
    co_return co_await ForwardingStore::put_if_absent(std::move(key), std::move(bytes));
  }
  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range) override {
    if (silent) co_await never_.wait();
    if (key == archived) co_return std::unexpected(StoreError{StoreErrorKind::denied, "archived"});
    if (reads_fail) co_return std::unexpected(*reads_fail);
    co_return co_await ForwardingStore::get(std::move(key), range);
  }
  Task<StoreResult<std::monostate>> del(std::string key) override {
    if (deletions_fail && *co_await ForwardingStore::get(key, std::nullopt)) co_return std::unexpected(*deletions_fail);
    co_return co_await ForwardingStore::del(std::move(key));
  }

 private:
  Event never_;
};

class Watched : public ::testing::Test {
 protected:
  void SetUp() override {
    watched_.on_outage([this](bool over, const std::string& line) { told_.push_back((over ? "over: " : "") + line); });
  }
  void write() { scope_.spawn(write_one()); }
  Task<> write_one(std::size_t size = 0) {
    (void)co_await watched_.put_if_absent("k" + std::to_string(++count_), content(Bytes(size)));
  }
  void read() { scope_.spawn(read_one()); }
  Task<> read_one() { (void)co_await watched_.get("k"); }

  zef::testing::ManualExecutor executor_;
  zef::testing::SeededRng rng_{1};
  std::shared_ptr<MemoryState> state_ = std::make_shared<MemoryState>();
  std::unique_ptr<ObjectStore> memory_ = make_memory_store(executor_, state_);
  Ailing store_{*memory_, executor_};
  WatchedStore watched_{store_, executor_, rng_};
  std::vector<std::string> told_;
  int count_ = 0;
  TaskScope scope_;
};

TEST_F(Watched, the_dropped_loser_of_a_hedged_read_is_no_outage) {
  store_.silent = true;
  read();
  executor_.advance(100ms);
  store_.silent = false;
  executor_.run_until(read_one());
  scope_.clear();
  for (int i = 0; i < 100; ++i) {
    executor_.advance(100ms);
    ASSERT_EQ(watched_.outage(), "");
  }
}

TEST_F(Watched, a_dropped_large_write_does_not_delay_the_report_of_a_later_outage) {
  store_.silent = true;
  scope_.spawn(write_one(20'000'000));
  executor_.advance(100ms);
  store_.silent = false;
  executor_.run_until(write_one());
  scope_.clear();
  store_.silent = true;
  write();
  executor_.advance(4s);
  EXPECT_NE(watched_.outage(), "");
}

TEST_F(Watched, a_store_that_takes_no_writes_is_told_once_a_minute_and_when_it_is_over) {
  store_.writes_fail = StoreError{StoreErrorKind::throttled, "503 SlowDown"};
  write();
  read();
  executor_.advance(6s);
  ASSERT_EQ(told_.size(), 1U);
  EXPECT_TRUE(told_[0].starts_with("the store has accepted no writes for 3 s")) << told_[0];
  EXPECT_TRUE(told_[0].ends_with(": 503 SlowDown")) << told_[0];
  executor_.advance(50s);
  EXPECT_EQ(told_.size(), 1U);
  executor_.advance(15s);
  EXPECT_EQ(told_.size(), 2U);
  store_.writes_fail.reset();
  executor_.advance(6s);
  ASSERT_EQ(told_.size(), 3U) << "although nobody has written since";
  EXPECT_TRUE(told_[2].starts_with("over: the store is available again after 7")) << told_[2];
  const int puts = store_.puts;
  executor_.advance(1h);
  EXPECT_EQ(told_.size(), 3U);
  EXPECT_EQ(store_.puts, puts) << "a store that is well is left alone";
  EXPECT_EQ(state_->object_count(), 0U) << "tests leave nothing";
}

TEST_F(Watched, a_full_disk_with_room_for_small_objects_is_told) {
  store_.room = 10'000;
  scope_.spawn(write_one(20'000));
  executor_.advance(10s);
  ASSERT_EQ(told_.size(), 1U);
  EXPECT_TRUE(told_[0].ends_with("no space left")) << told_[0];
  store_.room = SIZE_MAX;
  executor_.advance(10s);
  EXPECT_EQ(told_.size(), 2U);
}

TEST_F(Watched, a_store_that_stays_silent_is_told_within_seconds) {
  store_.silent = true;
  read();
  executor_.advance(6s);
  ASSERT_EQ(told_.size(), 1U);
  EXPECT_TRUE(told_[0].starts_with("the store has not responded")) << told_[0];
}

TEST_F(Watched, a_process_that_asks_nothing_notices_as_well) {
  watched_.start_probing();
  executor_.advance(1min);
  EXPECT_TRUE(told_.empty());
  store_.silent = true;
  executor_.advance(20s);
  EXPECT_EQ(told_.size(), 1U);
}

TEST_F(Watched, credentials_that_are_refused_are_told_as_that) {
  store_.reads_fail = store_.writes_fail = StoreError{StoreErrorKind::denied, "the secret key is wrong"};
  read();
  write();
  executor_.advance(6s);
  ASSERT_EQ(told_.size(), 1U) << "one line for reads and writes";
  EXPECT_TRUE(told_[0].starts_with("the store has refused requests")) << told_[0];
}

TEST_F(Watched, a_single_failure_is_no_trouble) {
  store_.writes_fail = StoreError{StoreErrorKind::ambiguous, "500 UnknownError"};
  write();
  executor_.run_until_idle();
  store_.writes_fail.reset();
  executor_.advance(1min);
  EXPECT_TRUE(told_.empty()) << told_[0];
}

TEST_F(Watched, reports_an_object_that_the_store_refuses_to_read_until_it_relents) {
  store_.archived = "k";
  read();
  executor_.advance(30s);
  const std::string line = "the store refuses to read k: archived";
  EXPECT_EQ(watched_.refused_object(), line);
  EXPECT_EQ(watched_.outage(), "");
  EXPECT_EQ(told_, std::vector{line});
  watched_.stop_watching();
  store_.archived.clear();
  executor_.advance(1min);
  EXPECT_EQ(watched_.refused_object(), line) << "at rest, it makes no request";
  read();
  executor_.advance(1s);
  EXPECT_EQ(watched_.refused_object(), "");
  EXPECT_TRUE(told_.back().starts_with("over: "));
}

TEST_F(Watched, reports_refused_deletions_and_never_repeats_those_of_its_callers) {
  ASSERT_TRUE(executor_.run_until(watched_.put_if_absent("k", content(Bytes(1)))));
  store_.deletions_fail = StoreError{StoreErrorKind::denied, "locked"};
  EXPECT_FALSE(executor_.run_until(watched_.del("k")));
  executor_.advance(10s);
  EXPECT_EQ(watched_.refused_object(), "the store refuses to delete objects: locked");
  store_.deletions_fail.reset();
  executor_.advance(10s);
  EXPECT_EQ(watched_.refused_object(), "");
  EXPECT_EQ(executor_.run_until(watched_.list("", "", 9)).value(), std::vector<std::string>{"k"});
}

TEST_F(Watched, takes_neither_one_refusal_nor_an_outage_for_an_unreadable_object) {
  store_.archived = "k";
  read();
  executor_.advance(100ms);
  store_.archived.clear();
  executor_.advance(1min);
  EXPECT_TRUE(told_.empty());
  store_.reads_fail = StoreError{StoreErrorKind::denied, "no such key"};
  read();
  for (int i = 0; i < 20; ++i) {
    executor_.advance(1s);
    EXPECT_EQ(watched_.refused_object(), "");
  }
  EXPECT_NE(watched_.outage(), "");
}

TEST_F(Watched, a_check_outlasts_a_single_failure) {
  store_.writes_fail = StoreError{StoreErrorKind::ambiguous, "503 SlowDown"};
  executor_.after(100ms, [this] { store_.writes_fail.reset(); });
  EXPECT_EQ(executor_.run_until(watched_.check()), "");
  EXPECT_EQ(store_.puts, 2);
}

TEST_F(Watched, who_asks_is_told_at_once_also_when_nobody_writes) {
  EXPECT_EQ(executor_.run_until(watched_.check()), "");
  executor_.advance(1min);
  store_.writes_fail = StoreError{StoreErrorKind::denied, "the disk is full"};
  const MonotonicTime before = executor_.now();
  EXPECT_EQ(executor_.run_until(watched_.check()), "the store accepts no writes: the disk is full");
  EXPECT_LT(executor_.now() - before, 1s);
  executor_.advance(1min);
  store_.writes_fail.reset();
  executor_.advance(10s);
  EXPECT_EQ(executor_.run_until(watched_.check()), "");
  store_.silent = true;
  executor_.advance(1min);
  EXPECT_TRUE(executor_.run_until(watched_.check()).contains("no response"));
}

}  // namespace
}  // namespace zef::store
