// A recovery phrase finds its accounts again in a network of real validators.
#include "wallet/accounts/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wallet/file/phrase_keys.h"
#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Recovering : public ::testing::Test {
 protected:
  Uid must_open(Person& who, const Uid& from, std::optional<PublicKey> owner = std::nullopt) {
    auto opened = net.run(who->accounts().open_account(from, Amount(100), {}, owner));
    EXPECT_TRUE(opened) << (opened ? "" : opened.error().message);
    return opened ? opened->uid : Uid();
  }
  Recovery recover_all(Person& who, RecoveryOptions options) {
    const PhraseKeys keys(**who->keys().phrase());
    const auto quorum = net.driver();
    auto found = net.run(recover(*quorum, genesis, keys, std::move(options)));
    EXPECT_TRUE(found) << (found ? "" : found.error().message);
    return found ? std::move(*found) : Recovery();
  }
  // A new wallet of alice's phrase aborts the swap for account a, and pays. Gives that account's owner.
  PublicKey restored_and_out_of(const Uid& swap) {
    const Recovery found = recover_all(alice, {.accounts = {a}});
    EXPECT_THAT(uids_of(found), ElementsAre(a));
    const PhraseKeys keys(**alice->keys().phrase());
    const Recovery::Account& one = found.accounts.at(0);
    std::vector<NewAccount> accounts;
    accounts.push_back({a, keys.key(one.number), one.chain, "", one.number});
    EXPECT_TRUE(Wallet::create(directory / "again", net.network.id(), test_passphrase(), std::move(accounts),
                               net.executor.wall_now(), crypto::seal_parameters_min, **alice->keys().phrase()));
    alice.crash();
    const auto quorum = net.driver();
    auto again = Wallet::open(directory / "again", net.executor, net.network.network());
    EXPECT_TRUE(again && (*again)->unlock(test_passphrase()));
    (*again)->connect(*quorum);
    const auto about = net.run((*again)->instances().inspect(swap));
    EXPECT_TRUE(about) << about.error().message;
    EXPECT_EQ((*again)->instances().all()->at(0).locked, std::vector{a});
    const auto driven = net.run((*again)->instances().drive(swap, DesiredDecision::abort, std::chrono::seconds(60)));
    EXPECT_TRUE(driven && driven->finished) << (driven ? driven->why : driven.error().message);
    const auto paid = net.run(transfer(*(*again), a, to(b, 1)));
    EXPECT_TRUE(paid) << paid.error().message;
    return one.chain.owner;
  }
  static std::vector<Uid> uids_of(const Recovery& found) {
    std::vector<Uid> uids;
    for (const auto& one : found.accounts) uids.push_back(one.chain.account);
    return uids;
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net;
  Genesis genesis = net.network.genesis();
  Person alice{net, directory / "alice", 0, 2};
  Person bob{net, directory / "bob", 2, 1};
  const Uid a = Uid::genesis(0);
  const Uid b = Uid::genesis(1);
  const Uid c = Uid::genesis(2);
};

TEST_F(Recovering, walks_from_the_genesis_to_all_that_the_phrase_opened) {
  genesis.accounts[0].owner = *alice->keys().make_key();  // as in a network that was made with this phrase
  const Uid child = must_open(alice, a);
  const Uid given = must_open(alice, a);
  const Uid grandchild = must_open(alice, given);
  ASSERT_TRUE(net.run(alice->accounts().rotate(child)));
  ASSERT_TRUE(net.run(alice->accounts().give(given, *bob->keys().make_key())));
  const Uid closed = must_open(alice, a);
  ASSERT_TRUE(net.run(close_for_good(*alice, alice.quorum(), closed)));
  must_open(alice, a, bob->keys().make_key().value());
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));

  const Recovery found = recover_all(alice, {});
  EXPECT_THAT(uids_of(found), ElementsAre(a, child, grandchild));
  EXPECT_THAT(found.gone, ElementsAre(given, closed));
  EXPECT_THAT(found.not_open, IsEmpty());

  // A wallet of it pays.
  std::vector<NewAccount> accounts;
  const PhraseKeys keys(**alice->keys().phrase());
  for (const auto& one : found.accounts)
    accounts.push_back({one.chain.account, keys.key(one.number), one.chain, "", one.number});
  ASSERT_TRUE(Wallet::create(directory / "again", net.network.id(), test_passphrase(), std::move(accounts),
                             net.executor.wall_now(), crypto::seal_parameters_min, **alice->keys().phrase()));
  alice.crash();
  const auto quorum = net.driver();
  auto again = Wallet::open(directory / "again", net.executor, net.network.network());
  ASSERT_TRUE(again);
  ASSERT_TRUE((*again)->unlock(test_passphrase()));
  (*again)->connect(*quorum);
  for (const Uid& uid : {a, child, grandchild}) {
    ASSERT_TRUE(net.run((*again)->accounts().sync(uid)));
    const auto paid = net.run(transfer(*(*again), uid, to(c, 1)));
    EXPECT_TRUE(paid) << uid.text() << ": " << paid.error().message;
  }
  const auto fresh = (*again)->keys().make_key();
  ASSERT_TRUE(fresh);
  EXPECT_EQ(*fresh, keys.key(found.accounts[0].number + 1).public_key());  // that of a was the newest
}

TEST_F(Recovering, takes_no_group_from_the_later_owner_of_an_account) {
  genesis.accounts[0].owner = *alice->keys().make_key();
  ASSERT_TRUE(net.run(alice->accounts().give(a, *bob->keys().make_key())) && net.run(bob->accounts().adopt(a)));
  SharedAccounts shared(*bob);
  const Group group = make_group({*alice->keys().make_key(), *bob->keys().make_key()}, 2).value();
  const std::vector<Step> steps = net.run(shared.plan_opening(a, group, Amount(0))).value();
  for (const Step& step : steps) ASSERT_TRUE(net.run(shared.run(a, step)));
  EXPECT_THAT(uids_of(recover_all(alice, {})), IsEmpty());
}

TEST_F(Recovering, finds_what_came_by_a_swap) {
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));
  const auto swap = net.run(alice->instances().propose_swap(a, {a, c}));
  ASSERT_TRUE(swap) << swap.error().message;
  ASSERT_TRUE(net.run(alice->instances().accept(*swap, a)));
  ASSERT_TRUE(net.run(bob->instances().accept(*swap, c)));
  const auto driven = net.run(alice->instances().drive(*swap, DesiredDecision::confirm, std::chrono::seconds(60)));
  ASSERT_TRUE(driven && driven->finished);
  const Recovery found = recover_all(alice, {.accounts = {a}});
  EXPECT_THAT(uids_of(found), ElementsAre(c));
  EXPECT_THAT(found.gone, ElementsAre(a));
}

// The key that acts for a locked account follows from the phrase, too.
TEST_F(Recovering, gets_an_account_out_of_a_swap_that_the_other_one_left) {
  const PublicKey first = *alice->keys().make_key();
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));
  const auto swap = net.run(alice->instances().propose_swap(a, {a, c}));
  ASSERT_TRUE(swap);
  ASSERT_TRUE(net.run(alice->instances().accept(*swap, a)));
  EXPECT_NE(restored_and_out_of(*swap), first);
}

// The wallet was lost before its lock had a certificate.
TEST_F(Recovering, gets_an_account_out_of_a_swap_that_it_had_only_votes_for) {
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));
  const auto swap = net.run(alice->instances().propose_swap(a, {a, c}));
  ASSERT_TRUE(swap);
  const auto quorum = net.driver();
  const auto state = net.run(quorum->query_account(a));
  const auto start = net.run(quorum->fetch_proof(a, SequenceNumber(swap->parts().back())));
  ASSERT_TRUE(state && start);
  const PhraseKeys keys(**alice->keys().phrase());
  KeyNumber number = 0;
  while (keys.key(number).public_key() != state->owner) ++number;
  RequestOrder order = net.network.order({.epoch = {},
                                          .account = a,
                                          .sequence_number = state->next,
                                          .previous = state->head,
                                          .operation = LockInto{*swap, keys.key(number + 1).public_key()}},
                                         keys.key(number));
  order.proof = *start;
  ASSERT_TRUE(net.run(quorum->submit(std::move(order))));
  restored_and_out_of(*swap);
}

TEST_F(Recovering, finds_what_others_opened_or_gave) {
  const Uid opened = must_open(bob, c, alice->keys().make_key().value());
  ASSERT_TRUE(net.run(alice->accounts().give(b, *alice->keys().make_key())));
  const Recovery found = recover_all(alice, {});
  EXPECT_THAT(uids_of(found), ElementsAre(b, opened));
  EXPECT_EQ(found.coverage, Coverage::complete);
}

TEST_F(Recovering, finds_gifts_that_the_owner_index_omits_where_it_is_told_to_look) {
  const Uid opened = must_open(bob, c, alice->keys().make_key().value());
  ASSERT_TRUE(net.run(alice->accounts().give(b, *alice->keys().make_key())));
  for (const auto& validator : net.validators)
    validator->intercept([](const Query& query) -> std::optional<Answer> {
      const auto* owned = std::get_if<QueryOwned>(&query);
      if (owned == nullptr) return std::nullopt;
      OwnedPages none{.pages = {}, .shards = shard_count};
      none.pages.resize(owned->owners.size());
      return none;
    });
  EXPECT_THAT(uids_of(recover_all(alice, {})), IsEmpty());
  const Uid nowhere = Uid::genesis(77);
  const Recovery named = recover_all(alice, {.accounts = {opened, nowhere}});
  EXPECT_THAT(uids_of(named), ElementsAre(opened));
  EXPECT_THAT(named.not_open, ElementsAre(nowhere));
  EXPECT_THAT(uids_of(recover_all(alice, {.everywhere = true})), ElementsAre(b, opened));
}

TEST_F(Recovering, goes_back_for_keys_that_it_had_not_derived_yet) {
  std::vector<PublicKey> keys;
  for (int i = 0; i < 6; ++i) keys.push_back(*alice->keys().make_key());
  const Uid third = must_open(alice, a, keys[3]);
  const Uid first = must_open(alice, a, keys[1]);
  must_open(alice, a, keys[5]);
  // 1 makes 3 known, and that 5.
  EXPECT_EQ(recover_all(alice, {.gap = 2, .accounts = {a}}).accounts.size(), 3U);
  EXPECT_THAT(uids_of(recover_all(alice, {.gap = 1, .accounts = {third, first}})), IsEmpty());
}

TEST_F(Recovering, does_not_take_silence_for_an_answer) {
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));
  for (const std::size_t i : {0, 1}) net[i].set_fault(Fault::silent);
  const auto quorum = net.driver();
  const auto found = net.run(recover(*quorum, genesis, PhraseKeys(**alice->keys().phrase()), {.accounts = {a}}));
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().kind, FailureKind::unavailable);
}

TEST(KeySearch, looks_a_gap_beyond_the_last_key_that_it_found) {
  const PhraseKeys keys(*crypto::RecoveryPhrase::from_entropy(Bytes(16)));
  KeySearch search(keys, 2, 3);
  const auto find = [&](KeyNumber number) { return search.find(keys.key(number).public_key()); };
  EXPECT_EQ(find(1), std::nullopt);
  EXPECT_EQ(find(5), std::nullopt);
  EXPECT_EQ(search.used(), 2U);
  EXPECT_EQ(find(4), 4U);
  EXPECT_EQ(search.used(), 5U);
  EXPECT_EQ(find(7), 7U);
  EXPECT_EQ(find(11), std::nullopt);
}

// The path and the phrase's seed: what is on paper must find its keys for ever.
TEST(PhraseKeys, stay_the_same) {
  const PhraseKeys keys(*crypto::RecoveryPhrase::from_entropy(Bytes(16)));
  EXPECT_EQ(keys.key(0).public_key().hex(), "a7e694b9450215a1d9807aebbf497edef05c8f8adeb84cba523c2fd25e1126b2");
  EXPECT_EQ(keys.key(1000).public_key().hex(), "ec724d429b871edadceca1e177ae031ceef247e163fe0a928afadf5a8c560af6");
}

}  // namespace
}  // namespace zef::wallet::testing
