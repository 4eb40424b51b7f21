#include "daemon/store_guard.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "base/testing/temp_directory.h"
#include "client/genesis_file.h"
#include "daemon/store_location.h"
#include "daemon/store_setup.h"
#include "files/files.h"
#include "ledger/identity/reserved_store.h"
#include "net/flow.h"
#include "store/memory_store.h"

namespace zef::daemon {
namespace {

using namespace std::chrono_literals;

struct StoreGuardTest : ::testing::Test {
  ledger::StoreId set_up() { return executor.run_until(ledger::set_up_store(*store, rng, {}, {"w0"})).value(); }
  // Whether the guard has decided after this time.
  bool decides_within(Duration time) {
    if (scope.running() == 0 && !outcome) scope.spawn(net::detail::keep_result(guard.admit(executor, *store), outcome));
    executor.advance(time);
    return outcome.has_value();
  }

  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::shared_ptr<store::MemoryState> objects = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, objects);
  StoreGuard guard;
  std::optional<Result<void>> outcome;
  TaskScope scope;
};

TEST_F(StoreGuardTest, refuses_an_empty_store_after_its_wait_and_writes_nothing) {
  EXPECT_FALSE(decides_within(59s));
  ASSERT_TRUE(decides_within(2s));
  EXPECT_EQ(outcome->error().kind, ErrorKind::refused);
  EXPECT_TRUE(objects->list("", "", 1).value().empty());
}

TEST_F(StoreGuardTest, admits_a_store_that_is_initialised_while_it_waits) {
  guard.wait_for_store = true;
  EXPECT_FALSE(decides_within(10min));
  set_up();
  ASSERT_TRUE(decides_within(2s));
  EXPECT_TRUE(*outcome);
}

TEST_F(StoreGuardTest, never_waits_for_a_store_without_the_pinned_id) {
  guard = {.id = std::string(32, 'a'), .wait_for_store = true};
  for (const bool initialised : {false, true}) {
    if (initialised) set_up();
    outcome.reset();
    ASSERT_TRUE(decides_within(1ms));
    EXPECT_EQ(outcome->error().kind, ErrorKind::refused);
  }
}

TEST_F(StoreGuardTest, waits_until_a_reserved_store_has_joined) {
  guard = {.id = executor.run_until(ledger::reserve_store(*store, rng, {})).value().hex(), .wait_for_store = true};
  EXPECT_FALSE(decides_within(2min));
  EXPECT_EQ(set_up().hex(), guard.id);
  ASSERT_TRUE(decides_within(2s));
  EXPECT_TRUE(*outcome);
}

TEST_F(StoreGuardTest, rejects_a_malformed_id) {
  guard.id = set_up().hex() + "0";
  ASSERT_TRUE(decides_within(1ms));
  EXPECT_EQ(outcome->error().kind, ErrorKind::invalid_input);
}

TEST(JoinCaution, is_added_only_if_the_genesis_file_cannot_be_read) {
  const zef::testing::TempDirectory directory;
  const std::filesystem::path path = directory / "validator join.json";
  const auto message = [&path] { return with_join_caution(client::read_known_genesis(path)).error().message; };
  EXPECT_TRUE(message().ends_with(join_caution));
  ASSERT_TRUE(files::write_file(path, as_bytes("not a genesis")));
  EXPECT_FALSE(message().contains(join_caution));
}

TEST(SetupWindow, covers_its_last_day_and_at_most_a_week_before) {
  const WallTime day = std::chrono::sys_days(2030y / 1 / 10);
  EXPECT_EQ(check_setup_window("2030-01-10", day - setup_window_max - 1s).error().kind, ErrorKind::invalid_input);
  EXPECT_TRUE(check_setup_window("2030-01-10", day - setup_window_max));
  EXPECT_TRUE(check_setup_window("2030-01-10", day + 24h - 1s));
  EXPECT_EQ(check_setup_window("2030-01-10", day + 24h).error().kind, ErrorKind::refused);
}

TEST(StoreLocation, an_anchor_must_not_overlap_its_store) {
  for (const char* anchor : {"s3://bucket/zef/", "s3://bucket/zef/anchor", "s3://bucket"})
    EXPECT_FALSE(check_anchor_is_apart(anchor, "s3://bucket/zef")) << anchor;
  EXPECT_TRUE(check_anchor_is_apart("s3://other/zef", "s3://bucket/zef"));
}

}  // namespace
}  // namespace zef::daemon
