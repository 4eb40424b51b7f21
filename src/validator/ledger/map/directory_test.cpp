// What idle processes ask the store for, and that they still see what others need them to see.
#include "ledger/map/directory.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <vector>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/takeover.h"
#include "store/memory_store.h"
#include "store/metered_store.h"

namespace zef::ledger {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Workers that own the whole map between them, and a directory for each.
class Validator {
 public:
  explicit Validator(int workers) {
    std::vector<std::string> names;
    for (int i = 0; i < workers; ++i) names.push_back(fmt::format("w{}", i));
    ZEF_CHECK(executor.run_until(initialise_store(store, rng, StoreIdentity{}, names)).has_value());
    for (const std::string& name : names) {
      WorkerIdentity self;
      self.id = random_id<WorkerId>(rng);
      self.name = name;
      ZEF_CHECK(executor.run_until(begin_worker(executor, store, rng, self)).has_value());
      ids.push_back(self.id);
    }
    for (int i = 0; i < workers; ++i) {
      directories.push_back(std::make_unique<Directory>(executor, store, Directory::Options{}));
      directories.back()->start();
      executor.advance(milliseconds(137));  // processes do not start at one moment
    }
    executor.advance(seconds(10));
  }
  std::uint64_t gets_in_a_minute() {
    const std::uint64_t before = store.metrics().get.requests;
    executor.advance(seconds(60));
    return store.metrics().get.requests - before;
  }
  // How many directories know that this worker is not Active any more.
  [[nodiscard]] std::size_t that_know_of(const WorkerId& dead) const {
    return static_cast<std::size_t>(std::ranges::count_if(directories, [&](const auto& directory) {
      return std::ranges::any_of(directory->snapshot().workers, [&](const WorkerHead& head) {
        return head.worker == dead && !std::holds_alternative<Active>(head.state);
      });
    }));
  }

  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::unique_ptr<store::ObjectStore> memory = store::make_memory_store(executor);
  store::MeteredStore store{*memory, executor};
  std::vector<WorkerId> ids;
  std::vector<std::unique_ptr<Directory>> directories;
};

TEST(DirectoryCost, grows_with_the_workers_and_not_with_their_square) {
  EXPECT_LE(Validator(4).gets_in_a_minute(), 4U * 6 * (16 + 4));
  EXPECT_LE(Validator(64).gets_in_a_minute(), 64U * 6 * (16 + 8));
}

TEST(DirectoryCost, falls_while_nothing_happens) {
  Validator validator(64);
  validator.executor.advance(std::chrono::minutes(5));
  EXPECT_LE(validator.gets_in_a_minute(), 64U * (16 + 8) * 6 / 10);
  validator.directories.front()->refresh_soon();
  const std::uint64_t before = validator.store.metrics().get.requests;
  validator.executor.advance(seconds(1));
  EXPECT_GE(validator.store.metrics().get.requests - before, 16U + 64U);
}

TEST(DirectoryCost, of_a_refresh_for_a_shard_is_its_group_and_its_owners_head) {
  Validator validator(1);
  validator.executor.advance(seconds(3));
  const std::uint64_t before = validator.store.metrics().get.requests;
  for (std::uint16_t i = 0; i < group_size; ++i) validator.directories.front()->refresh_soon(protocol::ShardId(i));
  validator.executor.advance(seconds(1));
  EXPECT_EQ(validator.store.metrics().get.requests - before, 2U);
}

// Whoever began to seal it may be dead: the others see it without the map having changed, and resume.
TEST(DirectoryCost, a_worker_that_is_being_sealed_is_seen_by_some_soon_and_by_all_who_ask) {
  Validator validator(64);
  const WorkerId dead = validator.ids[17];
  auto head = validator.executor.run_until(read_head(validator.store, dead)).value();
  head.value.state = Sealing{};
  ASSERT_TRUE(
      validator.executor
          .run_until(validator.store.put_if_match(head_key(dead), store::content(encode_head(head.value)), head.tag))
          .has_value());
  validator.executor.advance(seconds(20));
  EXPECT_GE(validator.that_know_of(dead), 1U);
  for (const auto& directory : validator.directories) directory->refresh_soon();
  validator.executor.advance(seconds(1));
  EXPECT_EQ(validator.that_know_of(dead), 64U);
}

}  // namespace
}  // namespace zef::ledger
