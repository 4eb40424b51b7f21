// A validator that knows nothing catches up from the public books of another one.
#include "migration/follower.h"

#include <gtest/gtest.h>

#include "books/testing/public_validator.h"
#include "client/testing/local_network.h"

namespace zef::migration {
namespace {

using namespace protocol;
using books::testing::PublicValidator;

// Validator 0 of a network that has executed nothing is the target.
struct Following : ::testing::Test {
  client::testing::LocalNetwork net{{.accounts = 12, .fees = protocol::testing::test_fees}};
  std::unique_ptr<client::QuorumDriver> driver = net.driver();
  BatchLinks links{*driver};
  PublicValidator source{net.network, {.workers = 3, .seed = 5}};
  std::unique_ptr<store::ObjectStore> certified = store::make_memory_store(net.executor, source.certified());

  void live(std::size_t events) {
    source.live(events);
    source.settle();
  }
  // The accounts whose requests differ from the source's.
  std::string lacks(std::size_t target) {
    std::string text;
    for (const ShardId id : source.core().shards())
      for (const Uid& uid : source.core().shard(id).accounts()) {
        const AccountState theirs = *source.core().account(uid);
        const auto ours = net[target].account(uid);
        if (!ours || ours->next != theirs.next || ours->head != theirs.head) text += uid.text() + " ";
      }
    return text;
  }
};

TEST_F(Following, brings_a_validator_that_knows_nothing_up_to_date_and_then_only_what_is_new) {
  live(1500);
  int busy = 3;
  net[0].intercept([&](const Query& query) -> std::optional<Answer> {
    if (std::holds_alternative<SubmitProof>(query) && busy-- > 0) return Refused{Overloaded{10}};
    return std::nullopt;
  });
  Follower follower(links, driver->validator(0), *certified);
  const auto first = net.run(follower.follow());
  ASSERT_TRUE(first) << first.error().message;
  EXPECT_EQ(lacks(0), "");
  EXPECT_EQ(follower.metrics().waiting, 0U);

  const std::uint64_t answered = net[0].answered();
  ASSERT_TRUE(net.run(follower.follow()));
  EXPECT_EQ(net[0].answered(), answered);

  const std::uint64_t proofs = follower.metrics().proofs;
  live(60);
  ASSERT_TRUE(net.run(follower.follow()));
  EXPECT_EQ(lacks(0), "");
  EXPECT_LT(follower.metrics().proofs - proofs, proofs / 2);
}

TEST_F(Following, lists_books_again_when_it_has_no_memory_for_accounts_that_are_not_open_yet) {
  live(1500);
  Follower follower(links, driver->validator(0), *certified, 0);
  const auto done = net.run(follower.follow());
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(lacks(0), "");
  EXPECT_EQ(follower.metrics().waiting, 0U);
}

TEST_F(Following, counts_the_accounts_that_wait_and_brings_them_later) {
  live(1500);
  net[0].hold_effects(true);
  Follower follower(links, driver->validator(0), *certified);
  ASSERT_TRUE(net.run(follower.follow()));
  EXPECT_GT(follower.metrics().waiting, 0U);
  net[0].hold_effects(false);
  ASSERT_TRUE(net.run(follower.follow()));
  EXPECT_EQ(lacks(0), "");
  EXPECT_EQ(follower.metrics().waiting, 0U);
}

TEST_F(Following, says_what_is_wrong_with_a_bucket) {
  const protocol::testing::TestNetwork other({.seed = 2});
  PublicValidator stranger(other, {});
  stranger.live(100);
  stranger.settle();
  const auto foreign = store::make_memory_store(net.executor, stranger.certified());
  const auto empty = store::make_memory_store(net.executor);
  EXPECT_EQ(net.run(Follower(links, driver->validator(0), *foreign).follow()).error().kind, ErrorKind::refused);
  EXPECT_EQ(net.run(Follower(links, driver->validator(0), *empty).follow()).error().kind, ErrorKind::not_found);
  EXPECT_EQ(net[0].answered(), 0U);
}

}  // namespace
}  // namespace zef::migration
