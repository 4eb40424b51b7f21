#include "ledger/objects/copies.h"

#include <gmock/gmock.h>

#include "base/testing/manual_executor.h"
#include "store/memory_store.h"

namespace zef::ledger {
namespace {

struct Copies : ::testing::Test {
  void SetUp() override {
    ASSERT_TRUE(executor.run_until(create_object(*store, "note", encode_object(std::uint8_t{2}))));
    ASSERT_TRUE(executor.run_until(ensure_copy(*store, "note")));
  }
  // The value, or the error's message.
  std::string read() {
    const auto value = executor.run_until(read_copied<std::uint8_t>(&executor, *store, "note"));
    return value ? std::to_string(value->value_or(0)) : value.error().message;
  }

  zef::testing::ManualExecutor executor;
  std::shared_ptr<store::MemoryState> bucket = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor, bucket);
};

TEST_F(Copies, expose_a_lost_changed_or_older_object) {
  EXPECT_EQ(read(), "2");
  bucket->damage("note", Bytes{1});
  ASSERT_TRUE(executor.run_until(ensure_copy(*store, "note")));
  EXPECT_THAT(read(), ::testing::StartsWith("note: differs"));
  ASSERT_TRUE(bucket->del("note"));
  EXPECT_THAT(read(), ::testing::StartsWith("note: missing"));
}

TEST_F(Copies, are_ignored_if_damaged_or_lost) {
  bucket->damage("copies/note", to_bytes("damaged"));
  EXPECT_EQ(read(), "2");
  ASSERT_TRUE(bucket->del("copies/note"));
  EXPECT_EQ(read(), "2");
}

}  // namespace
}  // namespace zef::ledger
