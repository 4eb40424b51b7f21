// A wallet moves its accounts to a new recovery phrase, while a thief has a copy of it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wallet/accounts/discovery.h"
#include "wallet/accounts/recovery.h"
#include "wallet/file/phrase_keys.h"
#include "wallet/rekey.h"
#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet::testing {
namespace {

class Rekeying : public ::testing::Test {
 protected:
  Rekeying() { EXPECT_TRUE(net.run(alice->accounts().rotate(a)) && net.run(alice->accounts().rotate(b))); }

  void begin() { ASSERT_TRUE(alice->keys().begin_rekey(crypto::RecoveryPhrase::generate())); }
  RekeyReport finish() { return net.run(finish_rekey(*alice, std::chrono::seconds(60))).value(); }
  std::vector<Uid> opened_by(const crypto::RecoveryPhrase& phrase) {
    const auto found = net.run(recover(*net.driver(), net.network.genesis(), PhraseKeys(phrase), {.gap = 100}));
    std::vector<Uid> uids;
    for (const auto& one : found.value().accounts) uids.push_back(one.chain.account);
    return uids;
  }
  void expect_moved(const std::vector<Uid>& accounts) {
    EXPECT_EQ(opened_by(stolen), std::vector<Uid>());
    EXPECT_THAT(opened_by(**alice->keys().phrase()), ::testing::UnorderedElementsAreArray(accounts));
    EXPECT_FALSE(alice->keys().is_rekeying().value());
  }
  Uid propose_and_lock(Person& who) {
    const Uid swap = net.run(who->instances().propose_swap(a, {a, c})).value();
    EXPECT_TRUE(net.run(who->instances().accept(swap, a)));
    return swap;
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net{{.fees = protocol::testing::test_fees}};
  const Uid a = Uid::genesis(4);
  const Uid b = Uid::genesis(5);
  const Uid c = Uid::genesis(6);
  Person alice{net, directory / "alice", 4, 2};
  Person bob{net, directory / "bob", 6, 1};
  const crypto::RecoveryPhrase stolen = **alice->keys().phrase();
};

TEST_F(Rekeying, voids_a_transfer_of_the_thief_that_has_one_vote) {
  Person thief(alice, directory / "thief");
  int orders = 0;
  for (const auto& validator : net.validators)
    validator->intercept([&](const Query& query) -> std::optional<Answer> {
      if (!std::holds_alternative<SubmitRelease>(query) || orders++ == 0) return std::nullopt;
      return Refused{Unavailable{}};
    });
  ASSERT_FALSE(net.run(transfer(*thief, a, to(c, 900'000))));
  for (const auto& validator : net.validators) validator->intercept(nullptr);
  begin();
  EXPECT_TRUE(finish().finished());
  EXPECT_GT(net[0].account(a)->balance, 900'000);
}

TEST_F(Rekeying, is_unfinished_while_the_old_phrase_has_empty_accounts_that_the_search_leaves_out) {
  const PublicKey key = alice->keys().make_key().value();
  std::vector<Uid> accounts{a, b};
  for (std::size_t i = 0; i < dust_accounts_max + 2; ++i)
    accounts.push_back(net.run(bob->accounts().open_account(c, Amount(0), "", key)).value().uid);
  begin();
  const RekeyReport first = finish();
  EXPECT_TRUE(first.unmoved.empty());
  EXPECT_FALSE(first.finished());
  EXPECT_EQ(net.run(alice->accounts().discover(true)).value().added.size(), 2U);
  EXPECT_TRUE(finish().finished());
  for (const Uid& account : accounts) EXPECT_TRUE(alice->accounts().view(account)->by_phrase) << account.text();
}

TEST_F(Rekeying, moves_known_pending_unknown_and_empty_accounts) {
  Person thief(alice, directory / "thief");
  const Uid gift = net.run(bob->accounts().open_account(c, Amount(5000), {}, *alice->keys().make_key()))->uid;
  const Uid empty = net.run(alice->accounts().open_account(a, Amount(0)))->uid;
  const Uid by_thief = net.run(thief->accounts().open_account(a, Amount(5000)))->uid;
  alice.leave_pending(b, to(c, 10));
  begin();
  const RekeyReport report = finish();
  EXPECT_TRUE(report.finished());
  EXPECT_EQ(report.moved.size(), 5U);
  expect_moved({a, b, gift, empty, by_thief});
  EXPECT_EQ(net.run(transfer(*thief, a, to(c, 10))).error().kind, FailureKind::not_owner);
  EXPECT_TRUE(net.run(transfer(*alice, gift, to(c, 10))));
}

TEST_F(Rekeying, resumes_with_the_same_phrase_after_a_crash_at_any_moment) {
  for (std::size_t i = 0; i < net.validators.size(); ++i)
    net[i].set_delays([] { return std::chrono::microseconds(400); });
  begin();
  const PublicKey first = PhraseKeys(**alice->keys().phrase()).key(0).public_key();
  int crashes = 0;
  for (int ticks = 1; alice->keys().is_rekeying().value() && ticks < 100'000; ticks += ticks / 2 + 1) {
    {
      TaskScope scope;
      const Running running(scope, finish_rekey(*alice, std::chrono::seconds(60)));
      for (int i = 0; i < ticks && !running.done(); ++i) net.executor.advance(std::chrono::microseconds(400));
      crashes += running.done() ? 0 : 1;
    }
    alice.restart();
  }
  EXPECT_GT(crashes, 3);
  EXPECT_EQ(PhraseKeys(**alice->keys().phrase()).key(0).public_key(), first);
  expect_moved({a, b});
}

TEST_F(Rekeying, follows_an_account_to_a_later_key_of_the_old_phrase) {
  Person thief(alice, directory / "thief");
  ASSERT_TRUE(net.run(thief->accounts().rotate(a)));
  begin();
  EXPECT_TRUE(finish().finished());
  expect_moved({a, b});
}

TEST_F(Rekeying, reports_an_account_that_the_thief_took_once) {
  Person thief(alice, directory / "thief");
  ASSERT_TRUE(net.run(thief->accounts().give(a, *bob->keys().make_key())));
  begin();
  const RekeyReport report = finish();
  ASSERT_EQ(report.unmoved.size(), 1U);
  EXPECT_EQ(report.unmoved[0].account, a);
  EXPECT_EQ(report.unmoved[0].why.kind, FailureKind::not_owner);
  EXPECT_TRUE(alice->keys().is_rekeying().value());
  EXPECT_TRUE(finish().finished());
  expect_moved({b});
}

TEST_F(Rekeying, reports_losses_that_the_wallet_knew_before_but_not_its_own_gifts) {
  const Uid given = net.run(alice->accounts().open_account(a, Amount(5000)))->uid;
  ASSERT_TRUE(net.run(alice->accounts().give(given, *bob->keys().make_key())));
  Person thief(alice, directory / "thief");
  ASSERT_TRUE(net.run(thief->accounts().give(a, *bob->keys().make_key())) &&
              net.run(close_for_good(*thief, thief.quorum(), b)));
  ASSERT_TRUE(net.run(alice->accounts().sync(a)) && net.run(alice->accounts().sync(b)));
  alice.restart();
  begin();
  const RekeyReport report = finish();
  ASSERT_EQ(report.unmoved.size(), 2U);
  EXPECT_TRUE(report.unmoved[0].account == a && report.unmoved[0].why.kind == FailureKind::not_owner);
  EXPECT_TRUE(report.unmoved[1].account == b && report.unmoved[1].why.kind == FailureKind::closed);
  EXPECT_TRUE(finish().finished());
}

TEST_F(Rekeying, leaves_an_account_that_is_later_opened_for_an_old_key_exposed_until_it_is_rotated) {
  const PublicKey published = *alice->keys().make_key();
  begin();
  ASSERT_TRUE(finish().finished());
  ASSERT_TRUE(alice->keys().import_key(net.key(7)) && net.run(alice->accounts().adopt(Uid::genesis(7))));
  const Uid late = net.run(alice->accounts().open_account(a, Amount(5000), "", published)).value().uid;
  EXPECT_EQ(alice->accounts().exposed_accounts().value(), std::vector{late});
  ASSERT_TRUE(net.run(alice->accounts().rotate(late)));
  EXPECT_TRUE(alice->accounts().exposed_accounts()->empty());
}

TEST_F(Rekeying, adds_an_account_of_an_old_key_only_once_it_has_moved) {
  const PublicKey published = *alice->keys().make_key();
  begin();
  ASSERT_TRUE(finish().finished());
  const Uid paid = net.run(bob->accounts().open_account(c, Amount(5000), "", published)).value().uid;
  const Uid empty = net.run(bob->accounts().open_account(c, Amount(0), "", published)).value().uid;
  const Discovery found = net.run(alice->accounts().discover()).value();
  EXPECT_EQ(found.added, std::vector{paid});
  EXPECT_TRUE(alice->accounts().view(paid)->by_phrase);
  EXPECT_EQ(found.exposed.at(0).account, empty);
  EXPECT_FALSE(alice->accounts().view(empty));
  ASSERT_TRUE(net.run(alice->accounts().adopt(empty)) && net.run(transfer(*bob, c, to(empty, 5000))));
  EXPECT_EQ(net.run(alice->accounts().discover()).value().moved, std::vector{empty});
  expect_moved({a, b, paid, empty});
}

TEST_F(Rekeying, stops_another_device_from_receiving_for_the_old_phrase) {
  Person desktop(alice, directory / "desktop");
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)) && net.run(alice->accounts().rotate(b)));
  EXPECT_TRUE(net.run(desktop->accounts().confirm_phrase()));
  begin();
  ASSERT_TRUE(finish().finished());
  EXPECT_EQ(net.run(desktop->accounts().confirm_phrase()).error().kind, FailureKind::not_owner);
  EXPECT_EQ(desktop->keys().make_key().error().kind, ErrorKind::refused);
  ASSERT_TRUE(desktop->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  EXPECT_TRUE(desktop->keys().make_key());
  ASSERT_TRUE(net.run(alice->accounts().give(a, *bob->keys().make_key())));
  EXPECT_TRUE(net.run(alice->accounts().confirm_phrase())) << "its own gift is no loss";
}

TEST_F(Rekeying, is_not_inferred_from_an_account_that_left_before_the_device_knew_it) {
  Person desktop(alice, directory / "desktop");
  const Uid given = net.run(alice->accounts().open_account(a, Amount(50'000), {}))->uid;
  const Uid kept = net.run(alice->accounts().open_account(a, Amount(50'000), {}))->uid;
  ASSERT_TRUE(net.run(alice->accounts().give(given, *bob->keys().make_key())));
  for (const Uid& account : {a, given, kept}) ASSERT_TRUE(net.run(desktop->accounts().sync(account)));
  EXPECT_TRUE(desktop->keys().make_key());
  ASSERT_TRUE(net.run(alice->accounts().give(kept, *bob->keys().make_key())) &&
              net.run(desktop->accounts().sync(kept)));
  EXPECT_FALSE(desktop->keys().make_key());
}

TEST_F(Rekeying, reports_an_account_again_that_was_regained_and_lost_again) {
  for (int round = 0; round < 2; ++round) {
    const PublicKey returned = *alice->keys().make_key();
    Person thief(alice, directory / ("thief" + std::to_string(round)));
    ASSERT_TRUE(net.run(thief->accounts().give(a, *bob->keys().make_key())) && net.run(alice->accounts().sync(a)));
    EXPECT_EQ(alice->accounts().lost_accounts().value().size(), 1U);
    EXPECT_EQ(finish().unmoved.size(), 1U);
    EXPECT_TRUE(alice->accounts().lost_accounts().value().empty());
    ASSERT_TRUE(net.run(bob->accounts().adopt(a)) && net.run(bob->accounts().give(a, returned)) &&
                net.run(alice->accounts().sync(a)));
  }
}

TEST_F(Rekeying, reports_a_group_that_outvotes_the_wallet_once_as_a_loss) {
  Person thief(alice, directory / "thief");
  SharedAccounts sharing(thief.wallet());
  const Group group = make_group({*thief->keys().make_key(), *bob->keys().make_key()}, 2).value();
  for (const Step& step : std::vector(net.run(sharing.plan_sharing(a, group)).value()))
    ASSERT_TRUE(net.run(sharing.run(a, step)));
  ASSERT_TRUE(net.run(alice->accounts().sync(a)));
  EXPECT_TRUE(alice->accounts().view(a)->outvoted);
  EXPECT_EQ(alice->keys().make_key().error().kind, ErrorKind::refused);
  EXPECT_TRUE(thief->keys().make_key()) << "sharing is no loss to the wallet that did it";
  begin();
  EXPECT_EQ(finish().unmoved.at(0).why.kind, FailureKind::not_owner);
  EXPECT_TRUE(finish().finished());
  ASSERT_TRUE(net.run(alice->accounts().adopt(a)));
  EXPECT_EQ(finish().unmoved.at(0).why.kind, FailureKind::other_pending) << "its key must still be replaced";
}

TEST_F(Rekeying, is_unfinished_until_an_account_that_the_thief_can_sign_for_too_is_taken_back) {
  Person thief(alice, directory / "thief");
  SharedAccounts sharing(thief.wallet());
  const Group group = make_group({*thief->keys().make_key(), *bob->keys().make_key()}, 1).value();
  for (const Step& step : std::vector(net.run(sharing.plan_sharing(a, group)).value()))
    ASSERT_TRUE(net.run(sharing.run(a, step)));
  begin();
  for (int run = 0; run < 2; ++run) {
    const std::string advice = finish().unmoved.at(0).why.message;
    EXPECT_TRUE(advice.contains("zef wallet give 4 KEY") && !advice.contains("rotate")) << advice;
    EXPECT_FALSE(alice->accounts().view(a)->is_ours());
  }
  ASSERT_TRUE(net.run(alice->accounts().give(a, alice->keys().make_key().value())));
  EXPECT_TRUE(finish().finished());
  expect_moved({a, b});
}

TEST_F(Rekeying, aborts_a_swap_that_locks_an_account) {
  const Uid swap = propose_and_lock(alice);
  begin();
  EXPECT_EQ(finish().aborted, std::vector{swap});
  expect_moved({a, b});
}

TEST_F(Rekeying, aborts_a_swap_that_another_copy_joined) {
  Person thief(alice, directory / "thief");
  const Uid swap = propose_and_lock(thief);
  begin();
  EXPECT_EQ(finish().aborted, std::vector{swap});
  expect_moved({a, b});
}

TEST_F(Rekeying, moves_what_a_confirmed_swap_delivered) {
  const Uid swap = propose_and_lock(alice);
  ASSERT_TRUE(net.run(bob->instances().accept(swap, c)));
  ASSERT_TRUE(net.run(bob->instances().drive(swap, DesiredDecision::confirm, std::chrono::seconds(60)))->finished);
  begin();
  EXPECT_TRUE(finish().finished());
  expect_moved({b, c});
}

TEST_F(Rekeying, stays_unfinished_without_a_quorum) {
  begin();
  for (const std::size_t i : {0, 1}) net.set_away(i, true);
  const RekeyReport report = finish();
  EXPECT_EQ(report.unmoved.size(), 2U);
  EXPECT_TRUE(alice->keys().is_rekeying().value());
  for (const std::size_t i : {0, 1}) net.set_away(i, false);
  EXPECT_TRUE(finish().finished());
  expect_moved({a, b});
}

}  // namespace
}  // namespace zef::wallet::testing
