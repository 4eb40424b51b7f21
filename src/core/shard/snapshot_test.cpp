// Snapshots of shards: what is in them, and what is refused. That they are complete is a law of property_test.cpp.
#include "shard/snapshot.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "crypto/sha256.h"
#include "shard/testing/local_validator.h"
#include "shard/testing/matchers.h"

namespace zef::shard::testing {
namespace {

using namespace protocol::testing;

// Account [0] has paid and has a vote pending, its credits wait in the outbox.
class SnapshotTest : public ::testing::Test {
 protected:
  SnapshotTest() {
    must(executed(validator.execute(alice.next(pay(net.uid(1), 10)))));
    must(executed(validator.execute(alice.next(pay(net.uid(1), 20)))));
    Chain next = alice;
    must(shard().replay(VoteMade{next.next(pay(net.uid(1), 30))}).has_value());  // which version 1 can hold
  }
  Shard& shard() { return validator.shard(home); }
  [[nodiscard]] Shard fresh() const { return {home, net.network()}; }
  ShardSnapshot whole() { return codec::decode<ShardSnapshot>(shard().take_whole().bytes).value(); }
  [[nodiscard]] bool refused(const auto& snapshot) const {
    Shard other = fresh();
    const Hash before = other.digest();
    const auto loaded = other.load(codec::encode(snapshot));
    return !loaded && loaded.error().kind == ErrorKind::corrupt && other.digest() == before;
  }
  template <class Change>
  bool refused_with(Change change) {
    ShardSnapshot snapshot = whole();
    change(snapshot);
    return refused(snapshot);
  }

  TestNetwork net{{.fees = test_fees}};
  LocalValidator validator{net};
  Chain alice{net, 0};
  const ShardId home = shard_of(net.uid(0));
};

TEST_F(SnapshotTest, whole_state_loads_and_goes_on) {
  Shard other = fresh();
  const Bytes bytes = shard().take_whole().bytes;
  ASSERT_TRUE(other.load(bytes).has_value());
  EXPECT_EQ(other.digest(), shard().digest());
  EXPECT_EQ(other.take_whole().bytes, bytes);
  EXPECT_FALSE(other.changed());
  EXPECT_EQ(other.outgoing(shard_of(net.uid(1)), 0, 9).size(), 2U);
  const Request pending = Chain(alice).next(pay(net.uid(1), 30));
  const Request rival = alice.next(pay(net.uid(1), 31));
  const ShardOutput outcome = other.handle(net.verified(net.order(rival, alice.key())));
  EXPECT_EQ(std::get<Refusal>(outcome.answer), Refusal(PreviousRequestPending{pending}));
}

TEST_F(SnapshotTest, changes_hold_what_changed_and_no_more) {
  static_cast<void>(shard().take_whole());
  EXPECT_FALSE(shard().changed());
  must(executed(validator.execute(alice.next(pay(net.uid(2), 5)))));
  EXPECT_TRUE(shard().changed());
  const auto changes = codec::decode<ShardSnapshot>(shard().take_changes().bytes).value();
  EXPECT_FALSE(shard().changed());
  ASSERT_EQ(changes.accounts.size(), 1U);
  EXPECT_EQ(changes.accounts[0].executed_before, 2U);
  EXPECT_EQ(changes.accounts[0].fingerprints.size(), 1U);
  EXPECT_EQ(changes.outboxes.size(), 1U);
  EXPECT_TRUE(changes.watermarks.empty());
}

TEST_F(SnapshotTest, changes_need_the_state_that_they_follow) {
  const Bytes base = shard().take_whole().bytes;
  must(executed(validator.execute(alice.next(skip()))));
  const Bytes first = shard().take_changes().bytes;
  must(executed(validator.execute(alice.next(skip()))));
  const Bytes second = shard().take_changes().bytes;
  Shard other = fresh();
  EXPECT_FALSE(other.load(first).has_value());
  ASSERT_TRUE(other.load(base).has_value());
  EXPECT_FALSE(other.load(second).has_value());
  EXPECT_FALSE(other.load(base).has_value());
  ASSERT_TRUE(other.load(first).has_value());
  EXPECT_FALSE(other.load(first).has_value());
  ASSERT_TRUE(other.load(second).has_value());
  EXPECT_EQ(other.digest(), shard().digest());
}

// C3: on a validator that lags, accounts that send the same money to and fro end far from zero.
TEST_F(SnapshotTest, any_balance_loads_and_goes_on) {
  for (const Balance far : {-(Balance{1} << 81), Balance{1} << 81, -(Balance{1} << 125), Balance{1} << 125}) {
    ShardSnapshot snapshot = whole();
    snapshot.totals.balances += far - snapshot.accounts[0].balance;
    snapshot.accounts[0].balance = far;
    const Bytes bytes = codec::encode(snapshot);
    Shard other = fresh();
    ASSERT_TRUE(other.load(bytes).has_value());
    EXPECT_EQ(other.account(net.uid(0))->balance, far);
    EXPECT_EQ(other.take_whole().bytes, bytes);
  }
}

TEST_F(SnapshotTest, a_sum_of_balances_that_overflows_is_refused) {
  constexpr Balance most = std::numeric_limits<Balance>::max();
  ShardSnapshot snapshot = whole();
  snapshot.totals.balances += most - snapshot.accounts[0].balance;
  snapshot.accounts[0].balance = most;
  Shard other = fresh();
  ASSERT_TRUE(other.load(codec::encode(snapshot)).has_value());
  const Hash before = other.digest();
  // Changes on top of it: from the highest balance to the lowest one.
  snapshot.whole = false;
  snapshot.accounts[0].executed_before = snapshot.accounts[0].next.value();
  snapshot.accounts[0].fingerprints.clear();
  snapshot.accounts[0].balance = std::numeric_limits<Balance>::min();
  const auto loaded = other.load(codec::encode(snapshot));
  ASSERT_FALSE(loaded.has_value());
  EXPECT_THAT(loaded.error().message, ::testing::HasSubstr("the sum of balances overflows"));
  EXPECT_EQ(other.digest(), before);
}

TEST_F(SnapshotTest, what_cannot_be_is_refused_and_changes_nothing) {
  ASSERT_FALSE(refused(whole()));
  EXPECT_TRUE(refused_with([](auto& s) { s.version = 3; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.network.bytes[0] ^= 1; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.shard = ShardId(static_cast<std::uint16_t>(s.shard.value() ^ 1)); }));
  EXPECT_TRUE(refused_with([](auto& s) { s.totals.balances += 1; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.totals.accounts += 1; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.totals.effects_waiting += 1; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.accounts.pop_back(); }));
  EXPECT_TRUE(refused_with([](auto& s) { s.accounts.push_back(s.accounts.back()); }));
  EXPECT_TRUE(refused_with([](auto& s) { s.accounts[0].balance += 1; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.accounts[0].fingerprints.pop_back(); }));
  EXPECT_TRUE(refused_with([](auto& s) { s.accounts[0].executed_before = 1; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.accounts[0].closed = true; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.accounts[0].pending->sequence_number = SequenceNumber(9); }));
  EXPECT_TRUE(refused_with([](auto& s) { s.proofs.clear(); }));
  EXPECT_TRUE(refused_with(
      [](auto& s) { std::get<CertifiedEffect>(s.outboxes[0].effects[0]).sequence_number = SequenceNumber(7); }));
  EXPECT_TRUE(refused_with([](auto& s) { std::get<CertifiedEffect>(s.outboxes[0].effects[0]).ordinal = 1; }));
  EXPECT_TRUE(refused_with([&](auto& s) { s.outboxes[0].destination = home; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.outboxes[0].first = UINT64_MAX; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.outboxes[0].first = UINT64_MAX - 2; }));
  EXPECT_TRUE(refused_with([](auto& s) { s.watermarks = {{ShardId(2), 1}, {ShardId(1), 1}}; }));
  Bytes bytes = shard().take_whole().bytes;
  for (std::size_t length = 0; length < bytes.size(); ++length)
    ASSERT_FALSE(fresh().load(ByteView(bytes).first(length)).has_value());
  bytes.push_back(0);
  EXPECT_FALSE(fresh().load(bytes).has_value());
}

TEST_F(SnapshotTest, a_count_of_requests_that_wraps_around_is_refused) {
  VersionedSnapshot snapshot{.shard = whole()};
  snapshot.shard.version = snapshot_version_of_tables;
  snapshot.tables.listed.resize(snapshot.shard.accounts.size());
  snapshot.tables.tables = codec::encode(TableList{Table()});
  ASSERT_FALSE(refused(snapshot));
  AccountSnapshot& account = snapshot.shard.accounts[0];
  account.executed_before = UINT64_MAX;
  account.fingerprints.emplace_back();
  EXPECT_TRUE(refused(snapshot));
}

TEST_F(SnapshotTest, an_impossible_bound_is_refused) {
  VersionedSnapshot snapshot{.shard = whole()};
  snapshot.shard.version = snapshot_version_of_epochs;
  const RequestOrder order = net.order(alice.peek(skip()), alice.key());
  const auto refused_with_bound = [&](std::uint64_t at, std::size_t orders) {
    snapshot.epochs.accounts.resize(1);
    snapshot.epochs.accounts[0].epoch_entry.emplace(SequenceNumber(at), std::vector(orders, order));
    return refused(snapshot);
  };
  EXPECT_FALSE(refused_with_bound(2, 2));
  EXPECT_TRUE(refused_with_bound(2, 3));
  EXPECT_TRUE(refused_with_bound(3, 1));

  AccountSnapshot& account = snapshot.shard.accounts[0];
  account.closed = true;
  account.owner.reset();
  account.pending.reset();
  snapshot.shard.totals.balances -= std::exchange(account.balance, 0);
  EXPECT_FALSE(refused_with_bound(1, 1)) << "the bound request closed the account";
  EXPECT_TRUE(refused_with_bound(2, 1));
}

TEST_F(SnapshotTest, keeps_its_format) {
  // Stores hold snapshots of this format: when this changes, snapshot_version must, and old ones must still be read.
  EXPECT_EQ(crypto::sha256(shard().take_whole().bytes).hex().substr(0, 16), "2b517229d395cc28");
  shard().forget_old_requests();
  EXPECT_EQ(crypto::sha256(shard().take_whole().bytes).hex().substr(0, 16), "4f71500c9126d9f3");
}

}  // namespace
}  // namespace zef::shard::testing
