#include "wallet/spending.h"

#include <gtest/gtest.h>

#include "client/tags.h"
#include "wallet/shared_accounts.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

class SpendingRules : public ::testing::Test {
 protected:
  Balance balance() { return net.run(alice.quorum().query_account(own))->balance; }
  Payment payment(std::uint64_t amount) const { return to(other, amount).front(); }
  // Pays so that exactly `left` remains.
  void leave(Balance left) {
    const Amount all = net.run(spending.everything(payment(1)))->payment->amount;
    ASSERT_TRUE(net.run(alice->transfer(own, to(other, all.value() - static_cast<std::uint64_t>(left)))));
  }

  // Restarts with the saved release of a closing, which no validator has. Then 70,000 units arrive.
  void interrupt_closing() {
    ASSERT_TRUE(net.run(alice->transfer(own, {net.run(spending.before_closing(other))->payment.value()})));
    for (const auto& validator : net.validators) validator->refuse_releases(true);
    ASSERT_FALSE(net.run(alice->close(own, false)));
    ASSERT_TRUE(alice->account(own)->pending);
    for (const auto& validator : net.validators) validator->refuse_releases(false);
    alice.restart();
    Person bob(net, directory / "bob", 1, 1);
    ASSERT_TRUE(net.run(bob->transfer(other, to(own, 70'000))));
    ASSERT_TRUE(net.run(bob.quorum().finish_background(std::chrono::seconds(60))));
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net{{.fees = {.base = 5, .per_byte = 1}}};
  const Uid own = Uid::genesis(0);
  const Uid other = Uid::genesis(1);
  Person alice{net, directory / "alice", 0, 1};
  Spending spending{alice.wallet(), alice.quorum(), own};
};

TEST_F(SpendingRules, a_quote_is_what_the_transfer_costs_with_and_without_a_tag) {
  for (const bool copy : {false, true}) {
    ASSERT_TRUE(alice->set_copy(copy));
    const SequenceNumber next = alice->account(own)->chain.next;
    const auto quote = net.run(spending.quote(*transfer_of(to(other, 500))));
    ASSERT_TRUE(quote);
    EXPECT_EQ(alice->account(own)->chain.next, next);
    EXPECT_TRUE(quote->total == quote->fee + 500);
    ASSERT_TRUE(net.run(alice->transfer(own, to(other, 500))));
    EXPECT_TRUE(balance() == quote->balance - quote->total) << "copy: " << copy;
  }
}

TEST_F(SpendingRules, everything_empties_the_account_of_a_copy_too) {
  ASSERT_TRUE(alice->set_copy(true));
  const auto all = net.run(spending.everything(payment(1)));
  ASSERT_TRUE(all && all->payment);
  ASSERT_TRUE(net.run(alice->transfer(own, {*all->payment})));
  EXPECT_TRUE(balance() == 0);
  const auto again = net.run(spending.everything(payment(1)));
  ASSERT_TRUE(again);
  EXPECT_FALSE(again->payment);
}

TEST_F(SpendingRules, the_last_payment_leaves_exactly_the_fee_for_closing) {
  const auto last = net.run(spending.before_closing(other));
  ASSERT_TRUE(last && last->payment);
  ASSERT_TRUE(net.run(alice->transfer(own, {*last->payment})));
  EXPECT_TRUE(balance() == last->fee);
  EXPECT_TRUE(net.run(alice->close(own, false)));
}

TEST_F(SpendingRules, a_resumed_closing_destroys_new_money_only_with_consent) {
  ASSERT_NO_FATAL_FAILURE(interrupt_closing());
  const auto refused = net.run(alice->finish_own(own));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, FailureKind::other_pending);
  EXPECT_NE(refused.error().message.find("destroy 70000 units"), std::string::npos) << refused.error().message;
  EXPECT_FALSE(net.run(alice->transfer(own, to(other, 5))));
  EXPECT_FALSE(net[0].account(own)->closed);
  ASSERT_TRUE(SharedAccounts(alice.wallet()).allow_burning(own, true));
  alice.restart();
  ASSERT_TRUE(net.run(alice->finish_own(own)));
  EXPECT_TRUE(alice->account(own)->chain.closed);
}

TEST_F(SpendingRules, the_wallet_cancels_its_closing_that_would_destroy_new_money) {
  ASSERT_NO_FATAL_FAILURE(interrupt_closing());
  SharedAccounts accounts(alice.wallet());
  ASSERT_TRUE(net.run(accounts.run(own, net.run(accounts.plan_skip(own)).value())));
  EXPECT_FALSE(alice->account(own)->pending);
  EXPECT_TRUE(net.run(alice->transfer(own, to(other, 5))));
}

TEST_F(SpendingRules, a_copy_cancels_a_closing_that_would_destroy_new_money) {
  Person copy(alice, directory / "copy");
  ASSERT_NO_FATAL_FAILURE(interrupt_closing());
  ASSERT_FALSE(net.run(alice->finish_own(own)));
  SharedAccounts other_wallet(copy.wallet());
  ASSERT_TRUE(net.run(other_wallet.run(own, net.run(other_wallet.plan_skip(own)).value())));
  ASSERT_TRUE(net.run(alice->finish_own(own)));
  EXPECT_TRUE(net.run(alice->transfer(own, to(other, 5))));
}

TEST_F(SpendingRules, there_is_no_last_payment_without_a_recipient_or_below_the_transfer_fee) {
  const auto unnamed = net.run(spending.before_closing(std::nullopt));
  ASSERT_TRUE(unnamed);
  EXPECT_FALSE(unnamed->payment);
  leave(unnamed->fee + 1);
  const auto small = net.run(spending.before_closing(other));
  ASSERT_TRUE(small);
  EXPECT_TRUE(small->balance == small->fee + 1);
  EXPECT_FALSE(small->payment);
}

TEST_F(SpendingRules, a_pending_operation_is_completed_before_the_balance_is_read) {
  for (const std::size_t i : {0, 1}) net[i].set_fault(Fault::silent);
  EXPECT_EQ(net.run(spending.everything(payment(1))).error().kind, FailureKind::unavailable);
  for (const std::size_t i : {0, 1}) net[i].set_fault(Fault::none);
  const Balance before = balance();
  ASSERT_TRUE(net.run(alice->transfer_unconfirmed(own, to(other, 700))));
  ASSERT_TRUE(alice->account(own)->pending);
  const auto all = net.run(spending.everything(payment(1)));
  ASSERT_TRUE(all);
  EXPECT_FALSE(alice->account(own)->pending);
  EXPECT_TRUE(all->balance == before - 700 - all->fee);
}

TEST_F(SpendingRules, everything_is_what_an_abandoned_transfer_leaves) {
  const Request abandoned{first_epoch, own, SequenceNumber(0), alice->account(own)->chain.head,
                          *transfer_of(to(other, 700))};
  for (const std::size_t i : {0, 1}) ASSERT_TRUE(net[i].answer(SubmitOrder{net.network.order(abandoned, net.key(0))}));
  const auto all = net.run(spending.everything(payment(1)));
  ASSERT_TRUE(all && all->payment);
  EXPECT_EQ(net.run(alice->transfer(own, {*all->payment})).value().request.sequence_number, SequenceNumber(1));
  EXPECT_TRUE(balance() == 0);
}

TEST_F(SpendingRules, one_unopened_recipient_among_several_needs_consent) {
  const std::vector<Uid> recipients{other, *Uid::parse("1/0"), other};
  EXPECT_EQ(net.run(check_recipients(alice.wallet(), alice.quorum(), recipients, false)).error().kind,
            FailureKind::not_found);
  EXPECT_TRUE(net.run(check_recipients(alice.wallet(), alice.quorum(), recipients, true)));
}

TEST_F(SpendingRules, everything_repeats_only_a_payment_of_the_whole_balance_also_in_a_backup) {
  Person restored(alice, directory / "restored");
  Person bob(net, directory / "bob", 1, 1);
  ASSERT_TRUE(net.run(alice->transfer_once(own, to(other, 10), "part")));
  Spending referenced(alice.wallet(), alice.quorum(), own, {.referenced = true});
  const Payment all = *net.run(referenced.everything(payment(1)))->payment;
  ASSERT_TRUE(net.run(alice->transfer_all_once(own, all, "all")));
  ASSERT_TRUE(net.run(bob->transfer(other, to(own, 5000))));

  for (Person* who : {&alice, &restored})
    for (const bool dry_run : {true, false}) {
      Spending again(who->wallet(), who->quorum(), own, {.referenced = true, .dry_run = dry_run});
      const auto repeated = [&](const char* reference, const Payment& wanted, bool everything) {
        return net.run(again.earlier(reference, {wanted}, everything)).value().value().repeated;
      };
      EXPECT_TRUE(repeated("part", payment(1), true).empty());
      EXPECT_TRUE(repeated("part", payment(10), false) == to(other, 10));
      EXPECT_TRUE(repeated("all", payment(1), true) == std::vector{all});
      EXPECT_TRUE(repeated("all", to(Uid::genesis(2), 1).front(), true).empty());
      EXPECT_FALSE(net.run(again.earlier("unused", {payment(1)}, true)).value());
      if (who == &restored && dry_run) EXPECT_EQ(restored->account(own)->chain.next, SequenceNumber(0));
    }
  EXPECT_TRUE(balance() == 5000);
}

TEST_F(SpendingRules, a_reference_pays_once_whether_the_amount_is_stated_or_everything) {
  Person restored(alice, directory / "restored");
  ASSERT_TRUE(net.run(alice->transfer_all_once(own, payment(10), "r")));
  EXPECT_TRUE(net.run(restored->transfer_once(own, to(other, 10), "r")).value().acknowledged.empty());
  Spending referenced(alice.wallet(), alice.quorum(), own, {.referenced = true});
  ASSERT_TRUE(net.run(alice->transfer_once(own, {*net.run(referenced.everything(payment(1)))->payment}, "stated")));
  EXPECT_FALSE(net.run(referenced.earlier("stated", {payment(1)}, true)).value().value().repeated.empty());
}

TEST(TransferOf, needs_1_to_256_payments) {
  EXPECT_EQ(transfer_of({}).error().kind, FailureKind::invalid);
  EXPECT_TRUE(transfer_of(std::vector<Payment>(256)));
  EXPECT_EQ(transfer_of(std::vector<Payment>(257)).error().kind, FailureKind::invalid);
}

}  // namespace
}  // namespace zef::wallet
