#include "wallet/former_accounts.h"

#include "wallet/cheques.h"
#include "wallet/payouts.h"
#include "wallet/shared_accounts.h"
#include "wallet/testing/payees.h"

namespace zef::wallet::testing {
namespace {

class FormerAccounts : public PayerAndNewcomer {
 protected:
  // Alice claims a cheque of another wallet.
  Uid receive_account() {
    Cheques writer(carol.wallet()), claimer(alice.wallet());
    ChequeLink link = net.run(writer.write(Uid::genesis(6), Amount(500'000))).value().link;
    Uid account = link.cheque;
    EXPECT_TRUE(net.run(claimer.claim(std::move(link))));
    return account;
  }
  void close_into_b(Person& who, const Uid& account) {
    ASSERT_TRUE(net.run(who->transfer(account, to(b, 100'000))) && net.run(who->close(account, true)));
    ASSERT_GT(balance(b), 0);
  }
  Uid write_cheque_from_former_account() {
    const Uid former = receive_account();
    Cheques cheques(alice.wallet());
    Uid cheque = net.run(cheques.write(former, Amount(300'000))).value().link.cheque;
    close_into_b(alice, former);
    return cheque;
  }

  Person carol{net, directory / "carol", 6, 1};
  Person backup{alice, directory / "backup"};
};

TEST_F(FormerAccounts, lose_their_cheques_in_a_rekey) {
  const Uid cheque = write_cheque_from_former_account();
  ASSERT_TRUE(backup->begin_rekey(crypto::RecoveryPhrase::generate()));
  EXPECT_EQ(net.run(backup->finish_rekey(std::chrono::seconds(60))).value().cancelled_cheques, std::vector{cheque});
}

TEST_F(FormerAccounts, keep_a_rekey_unfinished_until_a_quorum_lists_the_credits) {
  const Uid cheque = write_cheque_from_former_account();
  ASSERT_TRUE(backup->begin_rekey(crypto::RecoveryPhrase::generate()));
  for (std::size_t i = 0; i < 4; ++i)
    net[i].intercept([](const Query& query) -> std::optional<Answer> {
      if (!std::holds_alternative<QueryReceived>(query)) return std::nullopt;
      return Refused{Malformed{"no list"}};
    });
  EXPECT_FALSE(net.run(backup->finish_rekey(std::chrono::seconds(60))).value().finished());
  EXPECT_TRUE(backup->is_rekeying().value());

  for (std::size_t i = 0; i < 4; ++i) net[i].intercept(nullptr);
  const RekeyReport report = net.run(backup->finish_rekey(std::chrono::seconds(60))).value();
  EXPECT_TRUE(report.finished());
  EXPECT_EQ(report.cancelled_cheques, std::vector{cheque});
}

TEST_F(FormerAccounts, are_searched_for_references_unlike_those_of_strangers) {
  const Uid former = receive_account();
  ASSERT_TRUE(net.run(alice->transfer_once(former, to(Uid::genesis(7), 1000), "own")));
  ASSERT_TRUE(net.run(carol->transfer_once(Uid::genesis(6), to(Uid::genesis(7), 1000), "foreign")));
  close_into_b(alice, former);
  close_into_b(carol, Uid::genesis(6));
  ASSERT_TRUE(net.run(backup->sync(b)));
  Payouts payouts(backup.wallet(), b);
  const auto found = net.run(payouts.find_in_other_accounts({"own", "foreign"})).value();
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found.at(0).request.account, former);
}

TEST_F(FormerAccounts, once_watched_are_searched_for_references_while_owned) {
  const Uid account = Uid::genesis(6);
  SharedAccounts shared(alice.wallet());
  ASSERT_TRUE(net.run(shared.watch(account, std::nullopt, "")));
  ASSERT_TRUE(net.run(carol->give(account, alice->make_key().value())) && net.run(alice->adopt(account)));
  ASSERT_TRUE(net.run(alice->transfer_once(account, to(Uid::genesis(7), 1000), "own")));
  Payouts payouts(alice.wallet(), b);
  EXPECT_EQ(net.run(payouts.find_in_other_accounts({"own"})).value().size(), 1U);
}

}  // namespace
}  // namespace zef::wallet::testing
