// The oracles for money, reports and progress, each with a planted violation.
#include <gtest/gtest.h>

#include "protocol/testing/fixture.h"
#include "sim/liveness.h"
#include "sim/money.h"
#include "sim/reports.h"
#include "sim/schedule.h"

namespace zef::sim {
namespace {

using namespace protocol;

struct Oracles : ::testing::Test {
  // Four validators, whose reward accounts are 0 to 3; each request costs 4.
  protocol::testing::TestNetwork net{{.accounts = 6, .balance = 100, .fees = {.base = 1}}};
  protocol::testing::Chain alice{net, 4};
  const Uid bob = Uid::genesis(5);
  Schedule schedule;
  Journal journal{schedule.make_process(), false};
  Money money{net.genesis(), net.network(), journal};
  Reports reports{journal};
  Liveness liveness{journal};

  [[nodiscard]] std::string violated() const {
    return journal.violations().empty() ? "" : journal.violations().front().invariant;
  }
  Request payment(std::uint64_t amount) { return alice.next(protocol::testing::pay(bob, amount)); }
  [[nodiscard]] ReceivedCredit credit(std::uint64_t amount) const {
    return {alice.account(), SequenceNumber(0), Amount(amount)};
  }
  void compare(const std::vector<Balance>& balances) {
    std::map<Uid, AccountState> accounts;
    for (std::size_t i = 0; i < balances.size(); ++i) accounts[Uid::genesis(i)].balance = balances[i];
    money.compare("validator 0", accounts, 0);
  }
};

TEST_F(Oracles, see_a_request_without_funds) {
  money.executed(payment(96));
  EXPECT_EQ(violated(), "");
  money.executed(alice.next(Skip{}));
  EXPECT_EQ(violated(), "R6");
}

TEST_F(Oracles, see_a_negative_balance_at_rest) {
  compare({100, 100, 100, 100, -4, 100});
  EXPECT_EQ(violated(), "R6");
}

TEST_F(Oracles, see_more_spendable_money_than_the_supply) {
  compare({101, 101, 101, 101, -4, 200});
  EXPECT_EQ(violated(), "supply");
}

TEST_F(Oracles, see_a_fee_that_is_not_the_price) {
  money.settled(payment(10));
  compare({101, 101, 101, 101, 86, 110});
  EXPECT_EQ(violated(), "");
  compare({102, 102, 102, 102, 82, 110});
  EXPECT_EQ(violated(), "C3");
}

TEST_F(Oracles, see_a_fee_for_a_seat_without_weight) {
  Adoption decision = net.next_epoch();
  decision.what.next.seats[3].validator.weight = 0;
  for (auto& [signer, signature] : decision.votes)
    signature = net.sign(decision.what, net.validator_key(signer.value()));
  ASSERT_TRUE(learn(net.network(), decision).has_value());
  Request request = payment(10);
  request.epoch = first_epoch;
  money.executed(request);
  EXPECT_EQ(violated(), "");
  request.epoch = Epoch(1);
  money.executed(request);
  EXPECT_EQ(violated(), "fees");
}

TEST_F(Oracles, see_old_prices_for_a_third_request) {
  money.certified(Value{Late{Epoch(1), payment(1)}});
  money.certified(Value{Late{Epoch(1), payment(1)}});
  EXPECT_EQ(violated(), "");
  money.certified(Value{Late{Epoch(1), payment(1)}});
  EXPECT_EQ(violated(), "prices");
}

TEST_F(Oracles, see_old_prices_for_a_new_account) {
  Request opening = alice.open_child(alice.key(), Amount(20));
  const Request first = alice.child_of(opening, alice.key()).peek(Skip{});
  opening.epoch = Epoch(1);
  money.executed(opening);
  money.certified(Value{Late{Epoch(2), first}});
  EXPECT_EQ(violated(), "");
  money.certified(Value{Late{Epoch(1), first}});
  EXPECT_EQ(violated(), "prices");
}

TEST_F(Oracles, see_a_payment_reported_done_that_was_not_executed) {
  const Request other = alice.peek(Skip{});
  reports.executed(other);
  reports.done(payment(10));
  EXPECT_EQ(violated(), "reports");
}

TEST_F(Oracles, see_two_payments_reported_done_that_are_one) {
  const Request request = payment(10);
  reports.executed(request);
  reports.done(request);
  EXPECT_EQ(violated(), "");
  reports.done(request);
  EXPECT_EQ(violated(), "reports");
}

TEST_F(Oracles, see_a_payment_received_twice) {
  const Request request = payment(10);
  reports.watch(bob);
  reports.executed(request);
  reports.settled(request);
  reports.received(bob, credit(10));
  reports.finish();
  EXPECT_EQ(violated(), "");
  reports.received(bob, credit(10));
  EXPECT_EQ(violated(), "reports");
}

TEST_F(Oracles, see_a_payment_received_with_another_amount) {
  reports.executed(payment(10));
  reports.received(bob, credit(11));
  reports.finish();
  EXPECT_EQ(violated(), "reports");
}

TEST_F(Oracles, see_a_payment_that_the_shop_misses) {
  reports.watch(bob);
  reports.settled(payment(10));
  EXPECT_FALSE(reports.complete());
  reports.finish();
  EXPECT_EQ(violated(), "reports");
}

TEST_F(Oracles, see_a_receipt_for_another_request) {
  reports.proven(alice.peek(Skip{}));
  reports.finish();
  EXPECT_EQ(violated(), "");
  reports.executed(payment(10));
  reports.finish();
  EXPECT_EQ(violated(), "reports");
}

TEST_F(Oracles, see_an_owner_who_cannot_pay_once_the_faults_have_stopped) {
  for (int i = 0; i < Liveness::payments_max; ++i) liveness.payment_failed(bob, "refused");
  liveness.faults_stopped();
  for (int i = 1; i < Liveness::payments_max; ++i) liveness.payment_failed(bob, "refused");
  EXPECT_EQ(violated(), "");
  liveness.payment_failed(bob, "refused");
  EXPECT_EQ(violated(), "stuck");
}

TEST_F(Oracles, see_a_sweep_that_does_not_end) {
  liveness.faults_stopped();
  for (int i = 1; i < Liveness::sweeps_max; ++i) liveness.sweep_failed(Epoch(1), "4", "locked");
  EXPECT_EQ(violated(), "");
  liveness.sweep_failed(Epoch(1), "4", "locked");
  EXPECT_EQ(violated(), "sweep");
}

}  // namespace
}  // namespace zef::sim
