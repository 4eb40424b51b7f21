#include "wallet/key_payments.h"

#include <gtest/gtest.h>

#include "wallet/testing/payees.h"

namespace zef::wallet::testing {
namespace {

Task<Outcome<KeyPaid>> paying_key(Person& who, KeyPayment payment) {
  KeyPayments payments(who.wallet());
  co_return co_await payments.pay(std::move(payment));
}

class KeyPaymentTest : public PayerAndNewcomer {
 protected:
  Outcome<KeyPaid> pay(Person& who, const KeyPayment& which) { return net.run(paying_key(who, which)); }
  // What the newcomer's wallet discovers.
  Balance received() {
    EXPECT_TRUE(net.run(bob->discover()));
    const auto accounts = bob->accounts().value();
    Balance sum = 0;
    for (const AccountView& view : accounts) sum += balance(view.uid);
    return sum;
  }

  KeyPayment payment{.from = a, .key = *bob->make_key(), .amount = Amount(5000)};
};

TEST_F(KeyPaymentTest, costs_what_was_quoted_and_is_discovered) {
  for (const char* memo : {"", "rent"}) {
    payment.memo = memo;
    KeyPayments payments(alice.wallet());
    const KeyQuote quote = net.run(payments.quote(payment)).value();
    EXPECT_EQ(pay(alice, payment).value().fee, quote.fee);
    EXPECT_EQ(balance(a), quote.balance - 5000 - quote.fee);
  }
  EXPECT_EQ(summary(a).next, SequenceNumber(3));  // the memo needs a transfer
  EXPECT_EQ(received(), 10'000);
}

TEST_F(KeyPaymentTest, everything_empties_the_account) {
  payment.amount.reset();
  ASSERT_TRUE(pay(alice, payment));
  payment.from = b;
  payment.reference = "all";
  const Amount amount = pay(alice, payment).value().amount;
  EXPECT_EQ(pay(alice, payment).value().amount, amount);
  EXPECT_EQ(balance(a) + balance(b), 0);
}

TEST_F(KeyPaymentTest, a_refused_payment_opens_no_account) {
  payment.reference = "one";
  const auto refusal = [&](auto change) {
    KeyPayment changed = payment;
    change(changed);
    return pay(alice, changed).error().kind;
  };
  EXPECT_EQ(refusal([](KeyPayment& it) { it.key = PublicKey(); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](KeyPayment& it) { it.amount = Amount(1); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](KeyPayment& it) { it.memo.assign(65, 'x'); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](KeyPayment& it) { it.fee_max = Amount(900); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](KeyPayment& it) { it.amount = Amount(999'999'000); }), FailureKind::insufficient_funds);
  EXPECT_EQ(summary(a).next, SequenceNumber(0));

  ASSERT_TRUE(pay(alice, payment));
  EXPECT_EQ(refusal([](KeyPayment& it) { it.amount = Amount(5001); }), FailureKind::invalid);
  EXPECT_EQ(refusal([&](KeyPayment& it) { it.key = *bob->make_key(); }), FailureKind::invalid);
  EXPECT_EQ(summary(a).next, SequenceNumber(2));
}

TEST_F(KeyPaymentTest, a_reference_pays_once_across_crashes_and_backups) {
  Person backup(alice, directory / "backup");
  slow_down();
  std::uint64_t count = 0;
  for (bool finished = false; !finished; ++count) {
    payment.reference = std::to_string(count);
    finished = crash_after(static_cast<int>(count), alice, paying_key(alice, payment));
    const Uid account = pay(alice, payment).value().account;
    EXPECT_EQ(pay(backup, payment).value().account, account);
    EXPECT_EQ(balance(account), 5000);
    ASSERT_EQ(summary(a).next.value(), 2 * (count + 1));
  }
}

TEST_F(KeyPaymentTest, an_interrupted_payment_without_a_reference_is_resumed) {
  slow_down();
  Balance expected = 0;
  for (const char* memo : {"", "rent"}) {
    payment.memo = memo;
    for (int ticks = 0; !crash_after(ticks, alice, paying_key(alice, payment)); ++ticks) {
      ASSERT_TRUE(pay(alice, payment));
      expected += 5000;
    }
    expected += 5000;
  }
  EXPECT_EQ(received(), expected);
}

TEST_F(KeyPaymentTest, concurrent_copies_pay_twice_unless_they_share_a_reference) {
  Person copy(alice, directory / "copy");
  slow_down();
  for (const char* reference : {"", "shared"}) {
    payment.reference = reference;
    TaskScope scope;
    const Running one(scope, paying_key(alice, payment));
    const Running other(scope, paying_key(copy, payment));
    while (!one.done() || !other.done()) net.executor.advance(tick);
    ASSERT_TRUE(one.result()) << one.result().error().message;
    ASSERT_TRUE(other.result()) << other.result().error().message;
  }
  EXPECT_EQ(received(), 15'000);
}

}  // namespace
}  // namespace zef::wallet::testing
