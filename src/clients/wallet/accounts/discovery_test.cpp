// A wallet finds accounts that others, or its own copies, have put under its keys.
#include "wallet/accounts/discovery.h"

#include <gtest/gtest.h>

#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet::testing {
namespace {

class Discovering : public ::testing::Test {
 protected:
  Uid open_for(const PublicKey& key, std::uint64_t funding) {
    return net.run(bob->accounts().open_account(c, Amount(funding), {}, key)).value().uid;
  }
  // Opens an account that Alice and Bob share.
  Uid open_shared(Person& who, const Uid& parent) {
    SharedAccounts shared(*who);
    const Group group = make_group({*alice->keys().make_key(), *bob->keys().make_key()}, 2).value();
    const std::vector<Step> steps = net.run(shared.plan_opening(parent, group, Amount(0))).value();
    EXPECT_TRUE(net.run(shared.run(parent, steps.front())));
    return std::get<OpenAccount>(net.run(shared.run(parent, steps.back())).value().request.operation).new_id;
  }
  Uid propose_and_lock() {
    const Uid swap = net.run(alice->instances().propose_swap(a, {a, c})).value();
    EXPECT_TRUE(net.run(alice->instances().accept(swap, a)));
    return swap;
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net{{.fees = protocol::testing::test_fees}};
  const Uid a = Uid::genesis(4);
  const Uid c = Uid::genesis(6);
  Person alice{net, directory / "alice", 4, 1};
  Person bob{net, directory / "bob", 6, 1};
};

TEST_F(Discovering, adds_an_account_of_a_key_that_another_copy_made) {
  Person desktop(alice, directory / "desktop");
  const Uid gift = open_for(*alice->keys().make_key(), 5000);
  EXPECT_EQ(net.run(desktop->accounts().discover())->added, std::vector{gift});
  EXPECT_TRUE(net.run(transfer(*desktop, gift, to(c, 10))));
  EXPECT_TRUE(net.run(desktop->accounts().discover())->added.empty());
}

TEST_F(Discovering, searches_every_key_that_another_copy_hands_out) {
  Person desktop(alice, directory / "desktop");
  for (int round = 0; round < 2; ++round) {
    std::set<PublicKey> keys;
    for (std::size_t i = 0; i < 2 * routine_keys_ahead - 1; ++i) keys.insert(*alice->keys().make_key());
    EXPECT_EQ(keys.size(), routine_keys_ahead);
    const Uid gift = open_for(*alice->keys().make_key(), 5000);
    EXPECT_EQ(net.run(desktop->accounts().discover())->added, std::vector{gift});
    ASSERT_TRUE(net.run(alice->accounts().discover()));
  }
}

TEST_F(Discovering, looks_far_ahead_only_on_request) {
  Person desktop(alice, directory / "desktop");
  for (std::size_t i = 0; i < routine_keys_ahead; ++i) ASSERT_TRUE(alice->keys().new_key());
  const Uid gift = open_for(alice->keys().new_key()->public_key(), 5000);
  EXPECT_TRUE(net.run(desktop->accounts().discover())->added.empty());
  EXPECT_EQ(net.run(desktop->accounts().discover(true))->added, std::vector{gift});
}

TEST_F(Discovering, limits_dust_but_not_money) {
  const PublicKey key = *alice->keys().make_key();
  for (std::size_t i = 0; i < dust_accounts_max + 3; ++i) open_for(key, 0);
  Discovery found = net.run(alice->accounts().discover()).value();
  EXPECT_EQ(found.added.size(), dust_accounts_max);
  EXPECT_EQ(found.left_out, 3U);
  const Uid gift = open_for(key, 5000);
  found = net.run(alice->accounts().discover()).value();
  EXPECT_EQ(found.added, std::vector{gift});
  EXPECT_EQ(net.run(alice->accounts().discover(true))->added.size(), 3U);
}

TEST_F(Discovering, takes_nothing_from_what_a_gift_did_for_its_giver) {
  const PublicKey key = *alice->keys().make_key();
  for (const Uid& gift : {net.run(bob->accounts().open_account(c, Amount(100'000)))->uid, c}) {
    const Uid shared = open_shared(bob, gift);
    ASSERT_TRUE(net.run(bob->accounts().open_account(gift, Amount(0), {}, key)));
    ASSERT_TRUE(net.run(bob->accounts().give(gift, key)) && net.run(alice->accounts().adopt(gift)));
    EXPECT_EQ(net.run(alice->accounts().sync(gift)).value().found, std::vector<Uid>());
    ASSERT_TRUE(net.run(alice->accounts().discover()));
    EXPECT_FALSE(alice->accounts().view(shared));
  }
}

TEST_F(Discovering, takes_the_shared_accounts_that_a_copy_has_opened) {
  Person desktop(alice, directory / "desktop");
  const Uid gift = open_for(*alice->keys().make_key(), 100'000);
  ASSERT_TRUE(net.run(alice->accounts().adopt(gift)));
  for (const Uid& parent : {a, gift}) {
    const Uid first = open_shared(alice, parent);
    ASSERT_TRUE(net.run(alice->accounts().rotate(parent)) && net.run(desktop->accounts().discover()));
    EXPECT_EQ(net.run(desktop->accounts().sync(parent)).value().found, std::vector{first});
    const Uid second = open_shared(alice, parent);
    EXPECT_EQ(net.run(desktop->accounts().sync(parent)).value().found, std::vector{second});
  }
}

TEST_F(Discovering, finds_what_a_copy_swapped_for_without_an_owner_index) {
  Person desktop(alice, directory / "desktop");
  const Uid swap = propose_and_lock();
  ASSERT_TRUE(net.run(bob->instances().accept(swap, c)));
  ASSERT_TRUE(net.run(alice->instances().drive(swap, DesiredDecision::confirm, std::chrono::seconds(60)))->finished);
  for (const auto& validator : net.validators) validator->refuse<QueryOwned>(Malformed{});
  EXPECT_EQ(net.run(desktop->accounts().discover()).error().kind, FailureKind::unavailable);
  EXPECT_EQ(net.run(desktop->accounts().sync(a))->found, std::vector{c});
  EXPECT_TRUE(net.run(transfer(*desktop, c, to(a, 10))));
}

TEST_F(Discovering, applies_a_decision_that_was_made_without_the_wallet) {
  const Uid swap = propose_and_lock();
  EXPECT_TRUE(net.run(alice->instances().finish_decided())->empty());
  ASSERT_TRUE(net.run(bob->instances().accept(swap, c)));
  ASSERT_TRUE(net.run(bob->instances().drive(swap, DesiredDecision::abort, std::chrono::seconds(60)))->finished);
  EXPECT_EQ(net.run(alice->instances().finish_decided())->size(), 1U);
  EXPECT_TRUE(alice->instances().all()->at(0).finished);
  EXPECT_FALSE(alice->accounts().view(a)->locked_into);
}

TEST_F(Discovering, sees_that_a_proposal_expired_with_its_epoch) {
  const Uid swap = net.run(alice->instances().propose_swap(a, {a, c})).value();
  ShowEpochs shown;
  shown.decisions.push_back(net.change({}));
  for (const auto& validator : net.validators) ASSERT_TRUE(validator->answer(Query(shown)).has_value());
  const InstanceReport report = net.run(bob->instances().inspect(swap)).value();
  EXPECT_TRUE(report.expired);
  EXPECT_TRUE(report.steps.empty());
  EXPECT_EQ(net.run(bob->instances().accept(swap, c)).error().kind, FailureKind::invalid);
  EXPECT_FALSE(bob->accounts().view(c)->pending);
}

TEST_F(Discovering, keeps_the_receiving_key_until_it_owns_an_account) {
  const PublicKey key = *alice->keys().receiving_key();
  alice.restart();
  EXPECT_EQ(*alice->keys().receiving_key(), key);
  ASSERT_TRUE(net.run(alice->accounts().adopt(open_for(key, 0))));
  EXPECT_NE(*alice->keys().receiving_key(), key);
}

}  // namespace
}  // namespace zef::wallet::testing
