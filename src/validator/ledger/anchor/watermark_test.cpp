#include "ledger/anchor/watermark.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "store/memory_store.h"
#include "store/paced_store.h"

namespace zef::ledger {
namespace {

struct WatermarkTest : ::testing::Test {
  StoredWatermark read() { return executor.run_until(read_watermark(paced, worker, &executor)).value(); }
  bool write(StoredWatermark& stored, Watermark next, bool starts_rotation = false) {
    return executor.run_until(write_watermark(paced, worker, stored, next, starts_rotation)).value();
  }
  // Raises the worker's watermark slot by slot, with the latency of a provider.
  void raise_to(Slot slots) {
    while (own.value.slots < slots) {
      ASSERT_TRUE(write(own, {.slots = own.value.slots + 1, .prefix = WalPrefix{own.value.slots + 1, {}}}, true));
      executor.advance(latency);
    }
  }

  static constexpr Duration latency = std::chrono::milliseconds(40);
  zef::testing::ManualExecutor executor;
  std::shared_ptr<store::MemoryState> state = std::make_shared<store::MemoryState>();
  store::PacedStore paced{store::make_memory_store(executor, state), executor};
  WorkerId worker;
  StoredWatermark own;
};

TEST_F(WatermarkTest, a_rotation_never_waits_for_the_limit_of_one_write_per_second) {
  const MonotonicTime began = executor.now();
  raise_to(100);
  EXPECT_EQ(executor.now() - began, 100 * latency);
  EXPECT_EQ(state->object_count(), watermark_objects);
}

TEST_F(WatermarkTest, a_reader_finds_the_highest_version_in_every_object) {
  for (Slot slots = 1; slots <= 2 * watermark_objects + 1; ++slots) {
    raise_to(slots);
    EXPECT_EQ(read().value, own.value);
    EXPECT_EQ(executor.run_until(read_watermark(paced, worker))->value, own.value);
  }
}

TEST_F(WatermarkTest, only_one_of_the_worker_and_a_sealer_writes_the_next_version) {
  for (const Slot slots : {1U, 31U, 33U}) {
    raise_to(slots);
    StoredWatermark outdated = read();
    raise_to(slots + 1);
    EXPECT_FALSE(write(outdated, {slots, true}));
  }
  const auto refreshed = [&] { return executor.run_until(refresh_watermark(paced, worker, own, &executor))->value; };
  EXPECT_EQ(refreshed(), own.value);
  StoredWatermark sealer = read();
  ASSERT_TRUE(write(sealer, {own.value.slots, true}));
  EXPECT_TRUE(refreshed().closed);
  EXPECT_FALSE(write(own, {.slots = own.value.slots + 1}));
  EXPECT_EQ(read().value, sealer.value);
}

TEST_F(WatermarkTest, a_rotation_starts_in_the_object_that_a_sealer_of_the_plain_form_closes) {
  ASSERT_TRUE(write(own, {.slots = 1}));
  StoredWatermark sealer = read();
  EXPECT_FALSE(sealer.rotates);
  raise_to(2);
  EXPECT_FALSE(write(sealer, {1, true}));
  EXPECT_EQ(read().value, own.value);
}

TEST_F(WatermarkTest, a_damaged_version_is_ignored_and_can_be_replaced) {
  raise_to(3);
  state->damage(watermark_object_key(worker, 2), to_bytes("damaged"));
  own = read();
  EXPECT_EQ(own.value.slots, 2U);
  raise_to(3);
  EXPECT_EQ(read().value.slots, 3U);
}

}  // namespace
}  // namespace zef::ledger
