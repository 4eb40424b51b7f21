// Payments to keys: an empty opening, and a transfer at the next sequence number.
#include <gtest/gtest.h>

#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/payees.h"

namespace zef::wallet::testing {
namespace {

Task<Outcome<PaymentResult>> paying_key(Person& who, PaymentRequest payment) {
  return who->payments().pay(std::move(payment));
}

const Payment& payment_in(const Completed& made) { return std::get<Transfer>(made.request.operation).payments.front(); }

class KeyPaymentTest : public PayerAndNewcomer {
 protected:
  Outcome<Completed> pay(Person& who, const PaymentRequest& which) {
    return completed(net.run(paying_key(who, which)));
  }
  // What the newcomer's wallet discovers.
  Balance received() {
    EXPECT_TRUE(net.run(bob->accounts().discover()));
    const auto accounts = bob->accounts().all().value();
    Balance sum = 0;
    for (const AccountView& view : accounts) sum += balance(view.uid);
    return sum;
  }

  // Kills Alice's wallet once the payment is saved, or once its opening is executed too.
  void interrupt(bool is_opened) {
    {
      TaskScope scope;
      const Running running(scope, paying_key(alice, payment));
      while (!alice->accounts().view(a)->sequel) net.executor.advance(tick / 40);
      while (is_opened && alice->accounts().view(a)->pending != alice->accounts().view(a)->sequel)
        net.executor.advance(tick / 40);
    }
    alice.restart();
    net.executor.advance(std::chrono::seconds(1));
  }

  PaymentRequest payment{.from = a, .payments = to(a, 5000), .key = *bob->keys().make_key()};
};

TEST_F(KeyPaymentTest, costs_what_was_quoted_and_is_discovered) {
  const Quote quote = net.run(alice->payments().quote(payment)).value();
  EXPECT_EQ(std::get<Paid>(net.run(paying_key(alice, payment)).value()).fee.value(), quote.fee);
  EXPECT_EQ(balance(a), quote.balance - 5000 - quote.fee);
  EXPECT_EQ(summary(a).next, SequenceNumber(2));
  EXPECT_EQ(received(), 5000);
}

TEST_F(KeyPaymentTest, everything_empties_the_account) {
  payment.everything = true;
  ASSERT_TRUE(pay(alice, payment));
  payment.from = b;
  payment.references = {"all"};
  const Request first = pay(alice, payment).value().request;
  EXPECT_EQ(pay(alice, payment).value().request, first);
  EXPECT_EQ(balance(a) + balance(b), 0);
}

TEST_F(KeyPaymentTest, is_finished_whole_or_not_at_all_after_a_crash_at_any_step) {
  slow_down();
  Balance expected = 0;
  for (int ticks = 0; !crash_after(ticks, alice, paying_key(alice, payment)); ++ticks) {
    if (alice->accounts().view(a)->pending) expected += 5000;
    ASSERT_TRUE(net.run(alice->accounts().finish_pending()));
    ASSERT_EQ(received(), expected) << ticks;
    ASSERT_EQ(summary(a).next.value(), expected / 2500) << "no opening stays alone";
  }
  EXPECT_GE(expected, 20'000);
}

TEST_F(KeyPaymentTest, is_lost_if_a_copy_takes_either_number_while_its_wallet_is_down) {
  slow_down();
  for (const bool is_opened : {false, true}) {
    Person copy(alice, directory / (is_opened ? "second" : "first"));
    {
      TaskScope scope;
      const Running running(scope, paying_key(alice, payment));
      while (!alice->accounts().view(a)->sequel) net.executor.advance(tick / 40);
      for (const auto& validator : net.validators) validator->refuse_releases(!is_opened);
      while (is_opened && alice->accounts().view(a)->pending != alice->accounts().view(a)->sequel)
        net.executor.advance(tick / 40);
    }
    alice.restart();
    net.executor.advance(std::chrono::seconds(1));
    for (const auto& validator : net.validators) validator->refuse_releases(false);
    ASSERT_TRUE(net.run(transfer(*copy, a, to(b, 1000))));
    ASSERT_TRUE(net.run(alice->accounts().finish_pending()));
    EXPECT_FALSE(alice->accounts().view(a)->pending);
    EXPECT_EQ(received(), 0);
  }
}

TEST_F(KeyPaymentTest, a_backup_recognises_the_one_that_its_original_has_completed) {
  slow_down();
  Balance expected = 0;
  for (const bool is_opened : {false, true})
    for (const bool syncs_first : {false, true}) {
      interrupt(is_opened);
      Person backup(alice, directory / std::to_string(static_cast<int>(expected)));
      const Request made = pay(alice, payment).value().request;
      ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1000))));
      if (syncs_first) ASSERT_TRUE(net.run(backup->accounts().sync(a)));
      EXPECT_EQ(pay(backup, payment).value().request, made);
      EXPECT_EQ(received(), expected += 5000);
    }
}

TEST_F(KeyPaymentTest, a_backup_completes_the_next_operation_of_its_original_too) {
  slow_down();
  interrupt(true);
  Person backup(alice, directory / "backup");
  ASSERT_TRUE(pay(alice, payment));
  ASSERT_TRUE(net.run(transfer_unconfirmed(*alice, a, to(b, 1000))));
  ASSERT_TRUE(net.run(backup->accounts().finish_others(a)));
  EXPECT_FALSE(backup->accounts().view(a)->pending);
  EXPECT_EQ(summary(a).next, SequenceNumber(3));
}

TEST_F(KeyPaymentTest, a_skip_cancels_it_although_its_opening_has_votes) {
  slow_down();
  interrupt(false);
  SharedAccounts shared(alice.wallet());
  ASSERT_TRUE(net.run(shared.run(a, net.run(shared.plan_skip(a)).value())));
  EXPECT_FALSE(alice->accounts().view(a)->pending);
  EXPECT_EQ(received(), 0);
}

TEST_F(KeyPaymentTest, a_skip_of_another_copy_completes_or_cancels_it_after_a_crash_at_any_step) {
  Person copy(alice, directory / "copy");
  SharedAccounts shared(copy.wallet());
  slow_down();
  for (int ticks = 0; !crash_after(ticks, alice, paying_key(alice, payment)); ++ticks) {
    const auto skipped = net.run(shared.run(a, net.run(shared.plan_skip(a)).value()));
    ASSERT_TRUE(skipped || skipped.error().kind == FailureKind::out_of_date) << ticks;
    const Balance after_skip = received();
    ASSERT_TRUE(net.run(alice->accounts().sync(a)) && net.run(alice->accounts().finish_pending()));
    ASSERT_EQ(received(), after_skip) << ticks;
  }
}

TEST_F(KeyPaymentTest, is_left_alone_by_the_skip_of_a_transfer_that_has_lost_to_it) {
  Person copy(alice, directory / "copy");
  for (const auto& validator : net.validators) validator->refuse_releases(true);
  ASSERT_FALSE(net.run(transfer(*copy, a, to(b, 1000))));
  for (const auto& validator : net.validators) validator->refuse_releases(false);
  slow_down();
  interrupt(true);
  SharedAccounts shared(copy.wallet());
  const auto skipped = net.run(shared.run(a, net.run(shared.plan_skip(a)).value()));
  ASSERT_FALSE(skipped);
  EXPECT_TRUE(skipped.error().message.contains("operation 0 ")) << skipped.error().message;
  ASSERT_TRUE(net.run(alice->accounts().finish_pending()));
  EXPECT_EQ(received(), 5000);
}

TEST_F(KeyPaymentTest, is_cancelled_by_the_repetition_of_a_skip_that_has_lost_to_it) {
  Person copy(alice, directory / "copy");
  SharedAccounts shared(copy.wallet());
  const auto skip = [&] { return net.run(shared.run(a, net.run(shared.plan_skip(a)).value())); };
  for (const auto& validator : net.validators) validator->refuse_releases(true);
  ASSERT_FALSE(skip());
  ASSERT_TRUE(copy->accounts().view(a)->pending);
  for (const auto& validator : net.validators) validator->refuse_releases(false);
  slow_down();
  interrupt(true);
  const auto skipped = skip();
  ASSERT_TRUE(skipped) << skipped.error().message;
  EXPECT_EQ(skipped->request.sequence_number, SequenceNumber(1));
  ASSERT_TRUE(net.run(alice->accounts().sync(a)) && net.run(alice->accounts().finish_pending()));
  EXPECT_EQ(received(), 0);
}

TEST_F(KeyPaymentTest, is_completed_before_its_account_is_given_away) {
  slow_down();
  payment.key = alice->keys().make_key().value();
  interrupt(true);
  ASSERT_TRUE(net.run(alice->accounts().give(a.child(SequenceNumber(0)), bob->keys().make_key().value())));
  EXPECT_FALSE(alice->accounts().view(a)->pending);
}

TEST_F(KeyPaymentTest, is_not_resumed_above_the_fee_limit) {
  slow_down();
  interrupt(true);
  alice.restart({.fee_max = Amount(1)});
  EXPECT_EQ(pay(alice, payment).error().kind, FailureKind::invalid);
  EXPECT_EQ(received(), 0);
  Person backup(alice, directory / "backup");
  backup.restart({.fee_max = Amount(1)});
  alice.restart({.fee_max = std::nullopt});
  ASSERT_TRUE(net.run(alice->accounts().finish_own(a)));
  EXPECT_TRUE(pay(backup, payment)) << "it has nothing to sign";
  EXPECT_EQ(received(), 5000);
}

TEST_F(KeyPaymentTest, a_refused_payment_opens_no_account) {
  payment.references = {"one"};
  const auto refusal = [&](auto change) {
    PaymentRequest changed = payment;
    change(changed);
    return pay(alice, changed).error().kind;
  };
  EXPECT_EQ(refusal([](PaymentRequest& it) { it.key = PublicKey(); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](PaymentRequest& it) { it.payments[0].amount = Amount(1); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](PaymentRequest& it) { it.payments[0].memo.assign(65, 'x'); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](PaymentRequest& it) { it.fee_max = Amount(900); }), FailureKind::invalid);
  EXPECT_EQ(refusal([](PaymentRequest& it) { it.payments[0].amount = Amount(999'999'000); }),
            FailureKind::insufficient_funds);
  EXPECT_EQ(summary(a).next, SequenceNumber(0));

  ASSERT_TRUE(pay(alice, payment));
  EXPECT_EQ(refusal([](PaymentRequest& it) { it.payments[0].amount = Amount(5001); }), FailureKind::invalid);
  EXPECT_EQ(refusal([&](PaymentRequest& it) { it.key = *bob->keys().make_key(); }), FailureKind::invalid);
  EXPECT_EQ(summary(a).next, SequenceNumber(2));
}

TEST_F(KeyPaymentTest, a_reference_pays_once_across_crashes_and_backups) {
  Person backup(alice, directory / "backup");
  slow_down();
  std::uint64_t count = 0;
  for (bool finished = false; !finished; ++count) {
    payment.references = {std::to_string(count)};
    finished = crash_after(static_cast<int>(count), alice, paying_key(alice, payment));
    const Completed made = pay(alice, payment).value();
    EXPECT_EQ(pay(backup, payment).value().request, made.request);
    EXPECT_EQ(balance(std::get<Account>(payment_in(made).recipient).uid), 5000);
    ASSERT_EQ(summary(a).next.value(), 2 * (count + 1));
  }
}

TEST_F(KeyPaymentTest, an_interrupted_payment_without_a_reference_is_resumed) {
  slow_down();
  Balance expected = 0;
  for (const std::string_view memo : {"", "rent"}) {
    payment.payments[0].memo.assign(memo.begin(), memo.end());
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
  for (const bool has_reference : {false, true}) {
    if (has_reference) payment.references = {"shared"};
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
