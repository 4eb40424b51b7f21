#include "wallet/payments.h"

#include <gtest/gtest.h>

#include "wallet/file/wallet_file.h"
#include "wallet/payments/payment_draft.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

class PaymentTest : public ::testing::Test {
 protected:
  Balance balance(const Uid& account) { return net.run(alice.quorum().query_account(account))->balance; }
  Outcome<PaymentResult> pay(Person& who, PaymentRequest request) {
    return net.run(who->payments().pay(std::move(request)));
  }
  PaymentRequest everything(std::vector<std::string> references = {}) const {
    return {.from = own, .payments = to(other, 1), .everything = true, .references = std::move(references)};
  }
  void refuse_releases(bool refuse) {
    for (const auto& validator : net.validators) validator->refuse_releases(refuse);
  }
  // Restarts with the file that release 0.5.0 leaves when its closing is interrupted after so many votes.
  void interrupt_closing(std::size_t votes) {
    const RequestOrder order =
        net.network.order(protocol::testing::Chain(net.network, 0).next(CloseAccount{}), net.key(0));
    alice.crash();
    {
      const auto file = WalletFile::open(alice.file(), net.executor, net.network.id(), {}).value();
      ASSERT_TRUE(net.run(file->save_order(order, {}, {})));
      ASSERT_TRUE(file->database().run("DROP TABLE sequels; PRAGMA user_version = 5"));
    }
    for (std::size_t i = 0; i < votes; ++i) ASSERT_TRUE(net[i].answer(SubmitOrder{order}));
    alice.start();
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net{{.fees = {.base = 5, .per_byte = 1}}};
  const Uid own = Uid::genesis(0);
  const Uid other = Uid::genesis(1);
  Person alice{net, directory / "alice", 0, 1};
  Person bob{net, directory / "bob", 1, 1};
};

TEST_F(PaymentTest, a_quote_is_what_the_payment_costs) {
  const PaymentRequest request{own, to(other, 500)};
  const Quote quote = net.run(alice->payments().quote(request)).value();
  EXPECT_EQ(alice->accounts().view(own)->chain.next, SequenceNumber(0));
  EXPECT_TRUE(quote.total == quote.fee + 500);
  EXPECT_TRUE(std::get<Paid>(pay(alice, request).value()).fee.value() == quote.fee);
  EXPECT_TRUE(balance(own) == quote.balance - quote.total);
}

TEST_F(PaymentTest, equal_payments_of_two_copies_at_one_moment_both_arrive) {
  Person copy(alice, directory / "copy");
  TaskScope scope;
  const Running one(scope, alice->payments().pay({own, to(other, 500)}));
  const Running two(scope, copy->payments().pay({own, to(other, 500)}));
  while (!one.done() || !two.done()) net.executor.advance(std::chrono::milliseconds(1));
  EXPECT_NE(std::get<Paid>(one.result().value()).completed.request,
            std::get<Paid>(two.result().value()).completed.request);
  EXPECT_EQ(balance(other), 1'001'000);
}

TEST_F(PaymentTest, a_released_payment_is_pending_and_its_repetition_resumes_it) {
  refuse_releases(true);
  const Request released = std::get<Pending>(pay(alice, {own, to(other, 500)}).value()).request;
  EXPECT_EQ(std::get<Pending>(pay(alice, {own, to(other, 500)}).value()).request, released);
  EXPECT_EQ(pay(alice, {own, to(other, 7)}).error().kind, FailureKind::unavailable) << "this one is not released";
  refuse_releases(false);
  const Paid paid = std::get<Paid>(pay(alice, {own, to(other, 500)}).value());
  EXPECT_TRUE(paid.is_resumed && paid.completed.request == released);
  EXPECT_EQ(balance(other), 1'000'500);
}

TEST_F(PaymentTest, a_skip_of_another_copy_cancels_one_that_is_running_or_repeated) {
  const auto quorum = net.driver();
  const auto copy = net.account(*quorum, 0);
  const auto skip = [&] {
    ASSERT_TRUE(net.run(copy->refresh()));
    ASSERT_TRUE(net.run(copy->skip(copy->chain().next)));
  };
  const PaymentRequest request{own, to(other, 500)};
  const auto is_cancelled = [&](const Outcome<PaymentResult>& result) {
    return !result && result.error().kind == FailureKind::out_of_date && result.error().message.contains("a skip");
  };

  // The call has sent nothing, and a payment takes its number before the skip.
  PaymentRequest held = request;
  Event is_back(net.executor);
  const auto wait_for = [](Event* event) -> Task<Outcome<void>> {
    co_await event->wait();
    co_return Outcome<void>{};
  };
  held.check = [&] { return wait_for(&is_back); };
  TaskScope scope;
  const Running running(scope, alice->payments().pay(held));
  ASSERT_TRUE(net.run(copy->transfer(to(other, 7))));
  skip();
  is_back.set();
  while (!running.done()) net.executor.advance(std::chrono::milliseconds(1));
  EXPECT_TRUE(is_cancelled(running.result()));

  refuse_releases(true);
  ASSERT_TRUE(std::holds_alternative<Pending>(pay(alice, request).value()));
  refuse_releases(false);
  skip();
  EXPECT_TRUE(is_cancelled(pay(alice, request)));
  EXPECT_EQ(balance(other), 1'000'007);

  EXPECT_TRUE(pay(alice, request)) << "the wallet knows the skip now";
  skip();
  EXPECT_TRUE(pay(alice, {.from = own, .payments = to(other, 500), .references = {"rent"}}));
  EXPECT_EQ(balance(other), 1'001'007);
}

TEST_F(PaymentTest, only_open_accounts_are_paid) {
  ASSERT_TRUE(net.run(close_for_good(*bob, bob.quorum(), other)));
  for (const auto& [recipient, kind] :
       {std::pair(other, FailureKind::closed), std::pair(*Uid::parse("2/0"), FailureKind::not_found)}) {
    const PaymentRequest request{own, {to(Uid::genesis(2), 5).front(), to(recipient, 5).front()}};
    const auto refused = pay(alice, request);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind, kind);
    EXPECT_EQ(std::get<InactiveAccount>(refused.error().refusal.value()).account, recipient);
    EXPECT_EQ(net.run(alice->payments().quote(request)).error().kind, kind);
  }
  EXPECT_FALSE(alice->accounts().view(own)->pending);
  EXPECT_EQ(balance(own), 1'000'000);
}

TEST_F(PaymentTest, a_contradictory_request_is_refused) {
  const std::vector<Payment> two(2, to(other, 5).front());
  for (const PaymentRequest& request :
       std::vector<PaymentRequest>{{own, {}},
                                   {own, std::vector(255, two.front())},
                                   {.from = own, .payments = two, .everything = true},
                                   {.from = own, .payments = two, .references = {"a", "a"}},
                                   {.from = own, .payments = to(other, 5), .references = {"a", "b"}},
                                   {.from = own, .payments = to(other, 5), .references = {""}},
                                   {.from = own, .payments = to(other, 5), .fee_max = Amount(5)}})
    EXPECT_EQ(pay(alice, request).error().kind, FailureKind::invalid);
  EXPECT_EQ(balance(own), 1'000'000);
}

TEST_F(PaymentTest, an_archived_account_still_receives_and_spends) {
  ASSERT_TRUE(pay(alice, everything()) && alice->accounts().archive(own));
  EXPECT_EQ(balance(own), 0);
  EXPECT_TRUE(alice->accounts().view(own)->archived);
  EXPECT_EQ(pay(alice, everything()).error().kind, FailureKind::insufficient_funds);
  ASSERT_TRUE(pay(bob, {other, to(own, 70'000)}) && net.run(alice->accounts().sync(own)));
  EXPECT_FALSE(alice->accounts().view(own)->archived);
  ASSERT_TRUE(pay(alice, everything()));
  EXPECT_EQ(balance(own), 0);
}

TEST_F(PaymentTest, a_saved_closing_is_cancelled_if_its_votes_allow) {
  ASSERT_NO_FATAL_FAILURE(interrupt_closing(1));
  ASSERT_TRUE(net.run(alice->accounts().finish_own(own)));
  EXPECT_FALSE(alice->accounts().view(own)->pending || net[0].account(own)->closed);
  EXPECT_TRUE(pay(alice, {own, to(other, 5)}));
}

TEST_F(PaymentTest, a_saved_closing_with_one_vote_waits_for_a_slow_or_offline_validator) {
  ASSERT_NO_FATAL_FAILURE(interrupt_closing(1));
  net.set_away(3, true);
  EXPECT_FALSE(net.run(alice->accounts().finish_own(own)));
  net.set_away(3, false);
  net[3].set_delays([] { return std::chrono::milliseconds(400); });
  ASSERT_TRUE(net.run(alice->accounts().finish_own(own)));
  EXPECT_FALSE(alice->accounts().view(own)->pending || net[0].account(own)->closed);
}

TEST_F(PaymentTest, a_saved_closing_is_completed_if_it_may_be_certified) {
  ASSERT_NO_FATAL_FAILURE(interrupt_closing(3));
  ASSERT_TRUE(net.run(alice->accounts().finish_own(own)));
  EXPECT_TRUE(alice->accounts().view(own)->chain.closed);
}

TEST_F(PaymentTest, everything_is_what_an_unfinished_and_an_abandoned_transfer_leave) {
  ASSERT_TRUE(net.run(transfer_unconfirmed(*alice, own, to(other, 700))));
  const Request abandoned{first_epoch, own, SequenceNumber(1), alice->accounts().view(own)->chain.head,
                          protocol::testing::pay(other, 700)};
  const Proof first = alice->accounts().find_proof(own, SequenceNumber(0)).value();
  for (const std::size_t i : {0, 1})
    ASSERT_TRUE(net[i].answer(SubmitProof{first}) &&
                net[i].answer(SubmitOrder{net.network.order(abandoned, net.key(0))}));
  ASSERT_TRUE(pay(alice, everything()));
  EXPECT_EQ(balance(own), 0);
}

TEST_F(PaymentTest, everything_repeats_only_a_payment_of_the_whole_balance_also_in_a_backup) {
  Person restored(alice, directory / "restored");
  ASSERT_TRUE(net.run(transfer_once(*alice, own, to(other, 10), "part")));
  const Request all = std::get<Paid>(pay(alice, everything({"all"})).value()).completed.request;
  ASSERT_TRUE(pay(bob, {other, to(own, 5000)}));
  PaymentRequest elsewhere = everything({"all"});
  elsewhere.payments = to(Uid::genesis(2), 1);
  for (Person* who : {&alice, &restored}) {
    const auto quote = [&](const PaymentRequest& request) { return net.run((*who)->payments().quote(request)); };
    EXPECT_EQ(quote(everything({"all"})).value().earlier.value().request, all);
    EXPECT_FALSE(quote(everything({"unused"})).value().earlier);
    for (const auto& conflict : {everything({"part"}), elsewhere})
      EXPECT_EQ(quote(conflict).error().kind, FailureKind::invalid);
    EXPECT_EQ(restored->accounts().view(own)->chain.next, SequenceNumber(0)) << "a dry run changes nothing";
    EXPECT_EQ(std::get<AlreadyPaid>(pay(*who, everything({"all"})).value()).completed.request, all);
    for (const auto& conflict : {everything({"part"}), elsewhere})
      EXPECT_EQ(pay(*who, conflict).error().kind, FailureKind::invalid);
  }
  EXPECT_EQ(balance(own), 5000);
}

TEST_F(PaymentTest, a_reference_pays_once_whether_the_amount_is_stated_or_everything) {
  const Amount all = net.run(alice->payments().quote(everything())).value().payments.front().amount;
  ASSERT_TRUE(net.run(transfer_once(*alice, own, to(other, all.value()), "stated")));
  EXPECT_TRUE(std::holds_alternative<AlreadyPaid>(pay(alice, everything({"stated"})).value()));
  ASSERT_TRUE(pay(bob, {other, to(own, 5000)}));
  const Request rest = std::get<Paid>(pay(alice, everything({"rest"})).value()).completed.request;
  const Payment paid = std::get<Transfer>(rest.operation).payments.front();
  EXPECT_EQ(net.run(transfer_once(*alice, own, {paid}, "rest")).value().request, rest);
}

TEST_F(PaymentTest, a_credit_that_less_than_a_quorum_has_is_in_the_balance_after_a_sync) {
  for (const std::size_t holders : {1, 2}) {
    const Proof proof =
        net.run(net.account(bob.quorum(), 4 + holders)->certify(protocol::testing::pay(own, 500))).value();
    for (std::size_t i = 0; i < holders; ++i) ASSERT_TRUE(net[i].answer(SubmitProof{proof}));
    net.executor.advance(std::chrono::seconds(1));
    EXPECT_EQ(net.run(alice->accounts().sync(own)).value().balance, 1'000'000 + 500 * static_cast<Balance>(holders));
  }
}

TEST_F(PaymentTest, a_restored_wallet_lists_transfers_in_order_with_their_stated_times) {
  Person restored(alice, directory / "restored");
  std::vector<std::pair<HistoryEntry::Kind, std::int64_t>> expected;
  for (const bool receives : {false, true, true, false, true}) {
    const auto second = std::chrono::floor<std::chrono::seconds>(net.executor.wall_now()).time_since_epoch().count();
    expected.emplace(expected.begin(), receives ? HistoryEntry::Kind::received : HistoryEntry::Kind::executed, second);
    ASSERT_TRUE(receives ? pay(bob, {other, to(own, 50)}) : pay(alice, {own, to(other, 50)}));
    net.executor.advance(std::chrono::hours(24));
  }
  ASSERT_TRUE(net.run(restored->accounts().sync(own)));
  const auto history = restored->accounts().history(own).value();
  std::vector<std::pair<HistoryEntry::Kind, std::int64_t>> listed;
  for (const HistoryEntry& entry : history) {
    EXPECT_EQ(entry.time_source, HistoryEntry::TimeSource::stated_by_payer);
    listed.emplace_back(entry.kind, entry.at_ms / 1000);
  }
  EXPECT_EQ(listed, expected);
}

}  // namespace
}  // namespace zef::wallet
