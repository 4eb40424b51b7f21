// LocalValidator also compares the owner index with the accounts after every restart, which covers the random histories of
// property_test.cpp: swaps, closes, replay and snapshots.
#include "shard/owner_search.h"

#include <gtest/gtest.h>

#include "shard/testing/local_validator.h"

namespace zef::shard {
namespace {

using namespace protocol::testing;

struct OwnerSearch : ::testing::Test {
  TestNetwork net;
  testing::LocalValidator validator{net};
  Chain alice{net, 0};
  const crypto::SigningKey key = test_key(77);

  void run(const Request& request) {
    validator.execute(request);
    validator.deliver_all();
  }
  Chain open(std::uint64_t funding) {
    const Request request = alice.open_child(key, Amount(funding));
    run(request);
    return alice.child_of(request, key);
  }
  OwnedPage page(const OwnerCursor& cursor, std::size_t size) {
    std::vector<const Shard*> shards;
    for (const ShardId id : validator.shards()) shards.push_back(&validator.shard(id));
    return search_owned(shards, cursor, size);
  }
  std::vector<Uid> owned(const crypto::SigningKey& owner, std::size_t page_size = 100) {
    std::vector<Uid> accounts;
    for (OwnerCursor cursor{owner.public_key(), {}};;) {
      const OwnedPage next = page(cursor, page_size);
      for (const OwnedAccount& it : next.accounts) accounts.push_back(it.account);
      if (!next.more) return accounts;
      cursor.after = next.accounts.back();
    }
  }
};

TEST_F(OwnerSearch, follows_opening_a_change_of_owner_and_closing) {
  run(alice.next(pay(alice.account().child(SequenceNumber(1)), 5)));
  EXPECT_TRUE(owned(key).empty()) << "credited, but not opened";
  Chain child = open(0);
  EXPECT_EQ(owned(key), std::vector{child.account()});
  run(child.next(change_owner(alice.key().public_key())));
  EXPECT_TRUE(owned(key).empty());
  EXPECT_EQ(owned(alice.key()), (std::vector{alice.account(), child.account()}));
  run(child.next(close_account()));
  EXPECT_EQ(owned(alice.key()), std::vector{alice.account()});
}

TEST_F(OwnerSearch, lists_a_funded_account_before_any_number_of_poorer_ones) {
  std::vector<Uid> expected;
  while (expected.size() < 120) expected.push_back(open(1).account());
  // In a shard with another account of the key, so that it moves within that shard's index.
  const auto has_neighbour = [&](const Uid& uid) { return std::ranges::count(expected, shard_of(uid), shard_of) > 1; };
  const auto last = std::ranges::find_if(expected.rbegin(), expected.rend(), has_neighbour);
  ASSERT_NE(last, expected.rend());
  const Uid funded = *last;  // NOLINT(performance-unnecessary-copy-initialization): rotate moves the original
  const std::vector<Uid> by_uid = expected;
  std::rotate(expected.begin(), last.base() - 1, last.base());

  run(alice.next(pay(funded, 1000)));
  EXPECT_EQ(page({key.public_key(), {}}, 1).accounts.front(), (OwnedAccount{funded, 10}));
  for (const std::size_t page_size : {1U, 7U, 120U}) EXPECT_EQ(owned(key, page_size), expected) << page_size;
  EXPECT_FALSE(page({key.public_key(), {}}, 120).more);

  run(Chain(net, funded, validator.account(funded)->head, key).next(burn(1000)));
  EXPECT_EQ(owned(key), by_uid);
}

TEST_F(OwnerSearch, is_rebuilt_from_snapshots_and_the_wal) {
  Chain first = open(1);
  Chain second = open(500);
  for (const ShardId id : validator.shards()) validator.checkpoint(id, true);
  run(second.next(change_owner(alice.key().public_key())));
  for (const ShardId id : validator.shards()) validator.checkpoint(id, false);
  const Chain third = open(9);
  validator.restart_from_checkpoints();
  EXPECT_EQ(owned(key), (std::vector{third.account(), first.account()}));
  validator.restart();
  EXPECT_EQ(owned(key), (std::vector{third.account(), first.account()}));
}

}  // namespace
}  // namespace zef::shard
