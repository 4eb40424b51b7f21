#include "ledger/identity/seat.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/identity/epochs.h"
#include "ledger/identity/reserved_store.h"
#include "ledger/objects/copies.h"
#include "ledger/objects/objects.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"

namespace zef::ledger {
namespace {

// Seat 0 has a founding key, and a second one from epoch 1 on. A third is about to replace that.
struct StoreKey : ::testing::Test {
  void SetUp() override {
    founding = net.validator_key(0).public_key();
    net.begin_epoch({0});
    seated = net.network().newest().committee.validators()[0].public_key;
    ASSERT_NE(seated, founding);
    ASSERT_TRUE(executor.run_until(mark_newcomer_store(*store, protocol::Epoch(1))));
  }
  void initialise() {
    ASSERT_TRUE(executor.run_until(set_up_store(*store, rng, {net.id(), protocol::ValidatorIndex(0)}, {"w0"})));
    ASSERT_TRUE(executor.run_until(write_epochs(*store, net.network())));
  }
  bool would_bind(const protocol::PublicKey& key) {
    return executor.run_until(find_seat(*store, net.network(), key, true)).value().needs_binding;
  }
  void use() { ASSERT_TRUE(bucket->put_if_absent(head_key({}), store::content({}))); }
  bool accepts(const protocol::PublicKey& key) {
    return executor.run_until(find_seat(*store, net.network(), key, true)).has_value();
  }

  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::shared_ptr<store::MemoryState> bucket = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, bucket);
  protocol::testing::TestNetwork net{{}};
  protocol::PublicKey founding, seated, next = protocol::testing::test_key(900).public_key();
};

TEST_F(StoreKey, the_copy_of_an_epoch_follows_its_intact_object) {
  initialise();
  const std::string key = epoch_key(protocol::Epoch(1));
  protocol::Adoption other = net.network().epochs->decisions()[0];
  other.what.round = protocol::Round(1);
  ASSERT_TRUE(executor.run_until(write_copy(*store, key, codec::encode(other))));
  ASSERT_FALSE(executor.run_until(get_copied(nullptr, *store, key)).has_value());
  ASSERT_TRUE(executor.run_until(write_epochs(*store, net.network())));
  EXPECT_TRUE(executor.run_until(get_copied(nullptr, *store, key)).has_value());
}

TEST_F(StoreKey, a_reserved_store_accepts_no_other_key) {
  ASSERT_TRUE(executor.run_until(reserve_store(*store, rng, next)));
  initialise();
  EXPECT_TRUE(accepts(next));
  for (const auto& key : {founding, seated, protocol::testing::test_key(901).public_key()}) EXPECT_FALSE(accepts(key));
}

TEST_F(StoreKey, a_new_store_refuses_every_seated_key_and_keeps_its_first) {
  initialise();
  EXPECT_FALSE(accepts(founding));
  EXPECT_FALSE(accepts(seated));
  EXPECT_TRUE(accepts(next));
  ASSERT_TRUE(executor.run_until(bind_store(*store, next)));
  EXPECT_FALSE(executor.run_until(bind_store(*store, seated)));
  use();
  bucket->damage("key", to_bytes("rotten"));
  EXPECT_FALSE(accepts(seated));
  EXPECT_TRUE(would_bind(next));
  EXPECT_TRUE(executor.run_until(bind_store(*store, next)));
  EXPECT_FALSE(would_bind(next));
}

TEST_F(StoreKey, a_newcomers_store_of_an_earlier_release_takes_the_key_that_it_has_seen_join) {
  initialise();
  use();
  EXPECT_FALSE(accepts(founding));
  EXPECT_FALSE(would_bind(seated));
  EXPECT_FALSE(would_bind(next));
  net.begin_epoch({0});
  EXPECT_FALSE(accepts(seated));
  EXPECT_TRUE(would_bind(net.network().newest().committee.validators()[0].public_key));
}

TEST_F(StoreKey, a_wrong_key_cannot_lock_a_founder_out_of_the_store_of_an_earlier_release) {
  bucket = std::make_shared<store::MemoryState>();
  store = store::make_memory_store(executor, bucket);
  ASSERT_TRUE(executor.run_until(set_up_store(*store, rng, {net.id(), protocol::ValidatorIndex(1)}, {"w0"})));
  use();
  EXPECT_FALSE(would_bind(next));
  EXPECT_TRUE(would_bind(net.validator_key(1).public_key()));
}

TEST_F(StoreKey, another_index_beside_the_bound_key_is_damage) {
  initialise();
  ASSERT_TRUE(executor.run_until(bind_store(*store, seated)));
  ASSERT_TRUE(executor.run_until(store->del(network_key())));
  ASSERT_TRUE(
      bucket->put_if_absent(network_key(), encode_object(StoreIdentity{net.id(), protocol::ValidatorIndex(1)})));
  EXPECT_EQ(executor.run_until(find_seat(*store, net.network(), seated, true)).error().object, network_key());
}

}  // namespace
}  // namespace zef::ledger
