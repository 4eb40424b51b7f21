#include "ledger/identity/reserved_store.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"

namespace zef::ledger {
namespace {

struct ReservedStore : ::testing::Test {
  protocol::testing::TestNetwork net;
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor);

  Result<StoreId> reserve(std::size_t validator) {
    return executor.run_until(reserve_store(*store, rng, net.validator_key(validator).public_key()));
  }
  Result<StoreId> bind() {
    return executor.run_until(set_up_store(*store, rng, {net.id(), protocol::ValidatorIndex(0)}, {"w0"}));
  }
  Task<bool> lose(std::string key) { co_return (co_await store->del(std::move(key))).has_value(); }
};

TEST_F(ReservedStore, keeps_its_id_and_belongs_to_one_key) {
  EXPECT_TRUE(executor.run_until(is_unclaimed(*store)).value());
  const StoreId id = reserve(0).value();
  EXPECT_FALSE(executor.run_until(is_unclaimed(*store)).value());
  EXPECT_FALSE(executor.run_until(is_initialised(*store)).value());
  EXPECT_EQ(reserve(1).error().kind, ErrorKind::refused);
  EXPECT_EQ(reserve(0).value(), id);
  EXPECT_EQ(bind().value(), id);
  EXPECT_EQ(bind().value(), id);
  EXPECT_TRUE(executor.run_until(is_initialised(*store)).value());
}

TEST_F(ReservedStore, is_not_initialised_again_when_only_its_id_is_left) {
  ASSERT_TRUE(reserve(0) && bind());
  ASSERT_TRUE(executor.run_until(lose(network_key())));
  for (std::size_t group = 0; group < group_count; ++group) ASSERT_TRUE(executor.run_until(lose(group_key(group))));
  EXPECT_EQ(reserve(0).error().kind, ErrorKind::refused);
  EXPECT_EQ(bind().error().kind, ErrorKind::refused);
  EXPECT_FALSE(executor.run_until(is_initialised(*store)).value());
}

TEST_F(ReservedStore, is_not_merely_damaged_when_a_worker_has_written_into_it_after_it_was_emptied) {
  ASSERT_TRUE(executor.run_until(store->put_if_absent(slot_key(WorkerId(), 7), store::content(to_bytes("slot")))));
  EXPECT_TRUE(executor.run_until(check_store_id(*store, StoreId())).error().message.contains("it was emptied"));
  EXPECT_FALSE(executor.run_until(is_initialised(*store)).value());
  EXPECT_EQ(executor.run_until(read_identity(*store)).error().object, "");
}

}  // namespace
}  // namespace zef::ledger
