// Stored objects that are truncated, rewritten or name the largest slot number cause errors and never abort the process.
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/map_objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/follow.h"
#include "ledger/ownership/ownership.h"
#include "ledger/ownership/wal_comparison.h"
#include "ledger/testing/worker_activation.h"
#include "ledger/testing/worker_id.h"
#include "ledger/wal/segment.h"
#include "store/memory_store.h"

namespace zef::ledger {
namespace {

class DamagedWalTest : public ::testing::Test {
 protected:
  template <class T>
  T run(Task<T> task) {
    return executor.run_until(std::move(task));
  }
  void put(const std::string& key, Bytes bytes) {
    (void)state->del(key);
    ASSERT_TRUE(state->put_if_absent(key, store::content(std::move(bytes))).has_value());
  }
  // Replaces the victim's first slots.
  WalPrefix write_wal(std::string_view record, Slot slots) {
    crypto::Hash previous;
    for (Slot slot = 0; slot < slots; ++slot) {
      Bytes segment = encode_segment(Segment{{victim, slot, slot, 1, previous}, {{first_shard, 1, to_bytes(record)}}});
      previous = segment_hash(segment);
      put(slot_key(victim, slot), std::move(segment));
    }
    return {slots, previous};
  }
  void anchor(const WalPrefix& prefix) {
    put(watermark_key(victim), *encode_watermark({.slots = prefix.slots, .prefix = prefix}));
  }
  void expect_not_sealed() {
    const auto sealed = run(seal_worker({&executor, *store, rng, successor}, victim));
    ASSERT_FALSE(sealed.has_value());
    EXPECT_EQ(sealed.error().kind, ErrorKind::corrupt);
    EXPECT_TRUE(std::holds_alternative<Sealing>(run(read_head(*store, victim)).value().value.state));
  }
  // An entry whose first range is the victim's, and ends at the largest slot.
  [[nodiscard]] ShardEntry entry_from(Slot from) const {
    return {.owner = successor, .epoch = 2, .lineage = {{victim, 1, from, slot_max}, {successor, 2, 0, std::nullopt}}};
  }
  static Result<void> ignore_record(protocol::ShardId /*shard*/, const ReadPosition& /*position*/, ByteView /*body*/) {
    return {};
  }

  const WorkerId victim = testing::worker_id(1);
  const WorkerId successor = testing::worker_id(2);
  const protocol::ShardId first_shard{0};
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::shared_ptr<store::MemoryState> state = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, state);
};

TEST_F(DamagedWalTest, an_anchored_slot_that_is_shorter_than_a_header_counts_as_missing) {
  const Bytes segment = encode_segment(Segment{{victim, 0, 0, 1, {}}, {{first_shard, 1, to_bytes("vote")}}});
  const Watermark of_another{.slots = 1, .prefix = WalPrefix{1, {}}};
  put(slot_key(victim, 0), segment);
  EXPECT_FALSE(run(compare_wal(*store, victim, of_another)));
  for (std::size_t size = 0; size < slot_header_size; ++size) {
    put(slot_key(victim, 0), to_bytes(ByteView(segment).first(size)));
    EXPECT_EQ(run(compare_wal(*store, victim, of_another)), false) << size;
  }
}

TEST_F(DamagedWalTest, a_revert_during_a_replay_blocks_the_shard) {
  anchor(write_wal("vote", 2));
  const std::vector<OwnedShard> shards{{first_shard, entry_from(0)}};
  for (const char* record : {"vote", "rival"}) {
    write_wal("vote", 2);
    WalComparison comparison(executor, *store, shards);
    executor.advance(std::chrono::seconds(1));
    write_wal(record, 2);
    BlockedShards blocked;
    ASSERT_TRUE(run(comparison.finish(blocked)));
    EXPECT_EQ(blocked.contains(first_shard), record == std::string_view("rival"));
  }
}

TEST_F(DamagedWalTest, a_replay_without_the_anchored_slot_needs_its_range_in_the_map) {
  ASSERT_TRUE(run(initialise_store(*store, rng, StoreIdentity{}, {"w0"})));
  const auto owned = run(begin_worker(executor, *store, rng, {successor, "w0", "", ""})).value();
  anchor(write_wal("vote", 3));
  ASSERT_TRUE(state->del(slot_key(victim, 2)));
  for (const bool is_reverted : {false, true}) {
    std::vector<OwnedShard> shards{{first_shard, entry_from(0)}};
    shards[0].entry.lineage.back().id = owned.at(0).entry.range_id() + (is_reverted ? 1 : 0);
    WalComparison comparison(executor, *store, shards);
    BlockedShards blocked;
    ASSERT_TRUE(run(comparison.finish(blocked)));
    EXPECT_EQ(blocked.contains(first_shard), is_reverted);
  }
}

TEST_F(DamagedWalTest, a_revert_during_a_move_ends_the_move) {
  const auto follows = [&](Slot end) {
    LogFollower follower(executor, *store, victim, 0, {{first_shard, {1, {}}}}, ignore_record);
    return run(follower.read_to(end)).has_value();
  };
  anchor(write_wal("vote", 3));
  EXPECT_TRUE(follows(2));
  EXPECT_TRUE(follows(3));
  write_wal("rival", 3);
  EXPECT_FALSE(follows(2));
  EXPECT_FALSE(follows(3));
  ASSERT_TRUE(state->del(slot_key(victim, 2)));
  EXPECT_FALSE(follows(2)) << "the worker was fenced before it reached the anchored slot again";
}

TEST_F(DamagedWalTest, a_head_that_is_trimmed_to_the_largest_slot_is_not_sealed) {
  put(head_key(victim), encode_head({.worker = victim, .trim = slot_max}));
  expect_not_sealed();
}

TEST_F(DamagedWalTest, a_watermark_at_the_largest_slot_is_not_sealed) {
  const WorkerHead head{.worker = victim};
  put(head_key(victim), encode_head(head));
  put(watermark_key(victim), *encode_watermark({.slots = slot_max}));
  EXPECT_EQ(run(measure_log({&executor, *store, rng, successor}, head)).value(), slot_max);
  expect_not_sealed();
}

TEST_F(DamagedWalTest, a_seal_in_the_largest_slot_is_not_accepted) {
  put(head_key(victim), encode_head({.worker = victim}));
  put(slot_key(victim, slot_max), encode_seal({victim, successor, slot_max}));
  expect_not_sealed();
}

TEST_F(DamagedWalTest, a_range_that_ends_at_the_largest_slot_blocks_its_shard) {
  for (const Slot first : {Slot{0}, slot_max - 1, slot_max}) {
    put(head_key(victim), encode_head({.worker = victim, .trim = first}));
    BlockedShards blocked;
    EXPECT_EQ(run(replay_lineage(executor, *store, {{first_shard, entry_from(0)}}, ignore_record, {&blocked})), 0U);
    ASSERT_TRUE(blocked.contains(first_shard)) << first;
    EXPECT_EQ(blocked.at(first_shard).kind, ErrorKind::corrupt);
    EXPECT_TRUE(blocked.at(first_shard).message.starts_with(slot_key(victim, first))) << first;
  }
}

TEST_F(DamagedWalTest, a_range_that_ends_at_the_largest_slot_is_not_dropped_as_unused) {
  ShardGroup group{.entries = std::vector<ShardEntry>(group_size)};
  group.entries[0] = entry_from(0);
  put(group_key(0), encode_group(group));
  const Owners owners;
  ASSERT_TRUE(run(mark_unused(executor, *store, rng, owners, {{first_shard, group.entries[0]}})).has_value());
  group.entries[0].lineage.back().from = LineageEntry::unused;
  EXPECT_EQ(testing::ranges_of(run(read_group(*store, 0)).value().value.entries[0]), group.entries[0].lineage);
}

TEST_F(DamagedWalTest, a_follower_of_an_unused_range_reads_no_slot) {
  LogFollower follower(executor, *store, victim, LineageEntry::unused, {}, ignore_record);
  EXPECT_TRUE(run(follower.catch_up()).has_value());
  EXPECT_EQ(follower.next(), LineageEntry::unused);
}

TEST_F(DamagedWalTest, garbage_collection_finishes_a_wal_that_is_sealed_at_the_largest_slot) {
  ASSERT_TRUE(run(initialise_store(*store, rng, StoreIdentity{}, {"w0"})).has_value());
  put(head_key(victim), encode_head({.worker = victim, .state = Sealed{slot_max}, .trim = slot_max - 1}));
  testing::WorkerActivation worker(executor, *store, rng, {.checkpoint_every = 1, .collect = true});
  worker.start();
  executor.run_while_not([&] { return worker.ended.has_value(); });
  EXPECT_TRUE(worker.ended->has_value());
  EXPECT_EQ(run(read_head(*store, victim)).value().value.trim, slot_max);
}

}  // namespace
}  // namespace zef::ledger
