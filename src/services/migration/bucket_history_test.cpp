#include "migration/bucket_history.h"

#include <gtest/gtest.h>

#include "books/testing/public_validator.h"

namespace zef::migration {
namespace {

TEST(BucketHistory, is_read_without_teaching_its_epochs_to_the_process) {
  protocol::testing::TestNetwork net({.accounts = 12});
  books::testing::PublicValidator validator(net, {.workers = 1});
  validator.pay(5, net.uid(6), 7);
  validator.settle();
  auto& executor = validator.executor();
  const auto bucket = store::make_memory_store(executor, validator.certified());
  const auto rival = store::content(codec::encode(net.next_epoch({1, 2, 3})));
  ASSERT_TRUE(executor.run_until(bucket->put_if_absent(ledger::epoch_key(protocol::Epoch(1)), rival)));

  const protocol::Network live(net.genesis());
  std::uint64_t books_opened = 0;
  BucketHistory history(executor, live, *bucket, books_opened);
  ASSERT_TRUE(executor.run_until(history.refresh()));
  const auto proofs = executor.run_until(history.read(protocol::shard_of(net.uid(5)), {{net.uid(5), {}}}));
  EXPECT_EQ(proofs.value().size(), 1U);
  EXPECT_EQ(live.newest().epoch, protocol::first_epoch);
  EXPECT_TRUE(protocol::learn(live, net.next_epoch())) << "the validators' own epoch is still accepted";
}

}  // namespace
}  // namespace zef::migration
