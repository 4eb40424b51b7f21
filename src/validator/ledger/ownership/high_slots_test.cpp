// A log that is older than 2^32 slots: an own disk takes thousands of them a second, so that is a matter of days.
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/map_objects.h"
#include "ledger/testing/worker_activation.h"
#include "store/memory_store.h"

namespace zef::ledger {
namespace {

using testing::WorkerActivation;

constexpr Slot border = Slot{1} << 32;

class HighSlotsTest : public ::testing::Test {
 protected:
  HighSlotsTest() { ZEF_CHECK(executor.run_until(initialise_store(*store, rng, StoreIdentity{}, {"w0"})).has_value()); }
  std::unique_ptr<WorkerActivation> live(WorkerActivation::Plan plan) {
    auto life = std::make_unique<WorkerActivation>(executor, *store, rng, std::move(plan));
    life->start();
    executor.run_while_not([&] { return life->ended.has_value(); });
    executor.run_until_idle();  // what is confirmed is told by then
    EXPECT_TRUE(life->ended->has_value()) << life->ended->error().message;
    return life;
  }

  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::shared_ptr<store::MemoryState> state = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, state);
};

TEST_F(HighSlotsTest, a_log_goes_on_beyond_and_is_taken_over) {
  const auto first = live({.rounds = 6, .options = {.first_slot = border - 3}});
  ASSERT_EQ(first->locations.size(), 18U);
  EXPECT_EQ(first->locations.front().first, (ReadPosition{first->id, border - 3, 0}));
  EXPECT_EQ(first->locations.back().first, (ReadPosition{first->id, border + 2, 2}));
  const auto second = live({});
  EXPECT_EQ(second->recovered, first->confirmed);
  EXPECT_EQ(second->replayed, 18U);
  EXPECT_EQ(std::get<Sealed>(executor.run_until(read_head(*store, first->id))->value.state).at, border + 3);
}

TEST_F(HighSlotsTest, checkpoints_and_trims_work_on_both_sides) {
  const auto first =
      live({.rounds = 200, .checkpoint_every = 10, .collect = true, .options = {.first_slot = border - 64}});
  EXPECT_GT(first->collected.slots, trim_block_slots);
  EXPECT_FALSE(state->get(slot_key(first->id, border), std::nullopt).value().has_value());
  const auto second = live({});
  EXPECT_LT(second->replayed, 60U);
  EXPECT_EQ(second->recovered, first->confirmed);
}

}  // namespace
}  // namespace zef::ledger
