// Payments that may be asked for again, and names for accounts.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "sqlite/database.h"
#include "wallet/file/wallet_file.h"
#include "wallet/payouts/payout_run.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

class ReferenceTest : public ::testing::Test {
 protected:
  Outcome<Completed> pay(const std::string& reference, std::uint64_t amount) {
    return net.run(transfer_once(*alice, a, to(b, amount), reference));
  }
  std::uint64_t paid() {
    return static_cast<std::uint64_t>(1'000'000 - net.run(alice.quorum().query_account(a))->balance);
  }

  // With two votes, the payment may be certified, so other wallets must complete it.
  void abandon_after_votes(std::size_t votes, const std::string& reference, std::uint64_t amount) {
    for (std::size_t i = votes; i < 4; ++i) net[i].refuse_releases(true);
    EXPECT_EQ(pay(reference, amount).error().kind, FailureKind::unavailable);
    for (std::size_t i = votes; i < 4; ++i) net[i].refuse_releases(false);
    alice.restart();
  }

  Outcome<Quote> quote(Person& who, const Uid& from, std::vector<Payment> payments, const std::string& reference) {
    return net.run(who->payments().quote({.from = from, .payments = std::move(payments), .references = {reference}}));
  }
  std::optional<ReferencedPayment> recall(Person& who, const std::string& reference) {
    EXPECT_TRUE(net.run(who->accounts().catch_up(a)));
    return who->references().find(a, reference).value();
  }

  static constexpr std::uint64_t tag = burns;
  zef::testing::TempDirectory directory;
  LocalNetwork net;
  const Uid a = Uid::genesis(0);
  const Uid b = Uid::genesis(1);
  const Uid c = Uid::genesis(2);
  Person alice{net, directory / "alice", 0, 2};
};

TEST_F(ReferenceTest, the_same_one_pays_once) {
  const auto first = pay("invoice 7", 300);
  ASSERT_TRUE(first) << first.error().message;
  EXPECT_GE(first->acknowledged.size(), 3U);
  alice.restart();
  const auto again = pay("invoice 7", 300);
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_TRUE(again->acknowledged.empty());
  EXPECT_EQ(again->request, first->request);
  EXPECT_EQ(paid(), 300U + tag);
  ASSERT_TRUE(pay("invoice 8", 300));
  EXPECT_EQ(paid(), 600U + 2 * tag);
}

TEST_F(ReferenceTest, pay_once_however_their_accents_are_composed) {
  Person copy(alice, directory / "copy");
  using Pairs = std::vector<std::pair<std::string, std::string>>;
  for (const auto& [first, second] : Pairs{{"caf\u00e9-1", "cafe\u0301-1"}, {"/cafe\u0301-2", "caf\u00e9-2"}}) {
    const Request made = pay(first, 300).value().request;
    EXPECT_TRUE(quote(copy, a, to(b, 300), second).value().earlier);
    for (Person* who : {&alice, &copy})
      EXPECT_EQ(net.run(transfer_once(who->wallet(), a, to(b, 300), second)).value().request, made);
  }
  const std::vector<Payment> two(2, to(b, 300).front());
  EXPECT_FALSE(net.run(alice->payments().pay({.from = a, .payments = two, .references = {"\u00e9", "e\u0301"}})));
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(pay("caf\xe9", 300)) << "not UTF-8";
  EXPECT_EQ(paid(), 900U + 3 * tag);
}

TEST_F(ReferenceTest, never_adopt_an_equal_order_that_has_none) {
  alice.leave_pending(a, to(b, 300));
  const auto refused = pay("invoice 7", 300);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, FailureKind::other_pending);
  EXPECT_FALSE(alice->references().find(a, "invoice 7").value());
  ASSERT_TRUE(net.run(alice->accounts().finish_pending()));
  ASSERT_TRUE(pay("invoice 7", 300));
  EXPECT_EQ(paid(), 600U + 2 * tag);
}

TEST_F(ReferenceTest, are_not_taken_over_by_an_equal_payment_without_one) {
  abandon_after_votes(1, "invoice 7", 300);
  const auto plain = net.run(transfer(*alice, a, to(b, 300)));
  ASSERT_TRUE(plain) << plain.error().message;
  EXPECT_NE(pay("invoice 7", 300).value().request, plain->request);
  EXPECT_EQ(paid(), 600U + 2 * tag);
}

// Earlier releases did not index the tags of an account's own orders, and an order file has no row of its reference.
TEST_F(ReferenceTest, are_found_by_their_tags_in_a_file_that_never_indexed_them) {
  for (const int count : {1, 70}) {  // with and without a new watermark
    const std::string reference = fmt::format("invoice {}", count);
    const Request first = pay(reference, 300).value().request;
    for (int i = 0; i < count; ++i) ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
    alice.crash();
    ASSERT_TRUE(Database::open(alice.file())
                    .value()
                    ->run("DELETE FROM payment_references; DELETE FROM transfer_tags; INSERT OR REPLACE INTO settings "
                          "VALUES ('tags_indexed 0', '999')"));
    alice.start();
    EXPECT_EQ(pay(reference, 300).value().request, first);
    alice.restart();
    EXPECT_EQ(pay(reference, 300).value().request, first);
  }
}

TEST_F(ReferenceTest, that_a_copy_has_paid_are_found_although_another_account_uses_them_here) {
  Person copy(alice, directory / "copy");
  ASSERT_TRUE(pay("may", 300));
  const Request paid_by_copy = net.run(transfer_once(*copy, b, to(c, 9), "may")).value().request;
  EXPECT_EQ(net.run(transfer_once(*alice, b, to(c, 9), "may")).value().request, paid_by_copy);
}

TEST_F(ReferenceTest, are_refused_from_another_account_by_a_copy_that_has_synchronised) {
  Person copy(alice, directory / "copy");
  ASSERT_TRUE(net.run(transfer_once(*alice, a, to(c, 300), "/rent")));
  const PublicKey key = alice->keys().make_key().value();
  PaymentRequest to_key{.from = a, .payments = to(c, 300), .key = key, .references = {"gift"}};
  ASSERT_TRUE(net.run(alice->payments().pay(to_key)));
  ASSERT_TRUE(net.run(alice->accounts().give(a, alice->keys().make_key().value())));
  ASSERT_TRUE(net.run(copy->accounts().sync(a)));
  to_key.from = b;
  EXPECT_EQ(net.run(copy->payments().pay(to_key)).error().kind, FailureKind::invalid);
  to_key.everything = true;
  std::vector<Payment> with_memo = to(c, 300);
  with_memo.front().memo.push_back(1);
  const std::vector<PaymentRequest> changed{
      to_key,
      {.from = b, .payments = to(c, 1), .everything = true, .references = {"rent"}},
      {.from = b, .payments = with_memo, .references = {"rent"}},
      {.from = b, .payments = {to(a, 5).front(), to(c, 7).front()}, .references = {"rent"}},
      request_for(b, std::vector<Payout>{{to(c, 300).front(), "gas"}, {with_memo.front(), "rent"}})};
  for (const PaymentRequest& request : changed) {
    const auto result = net.run(copy->payments().pay(request));
    EXPECT_TRUE(!result && result.error().message.contains("the reference '")) << &request - changed.data();
  }
  const auto refused = net.run(transfer_once(*copy, b, to(c, 300), "rent"));
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.contains("operation 0 of account 0")) << refused.error().message;
  EXPECT_FALSE(quote(copy, b, to(c, 300), "rent"));
  const std::vector<Payout> rows{{to(c, 300).front(), "gas"}, {to(c, 300).front(), "rent"}};
  EXPECT_FALSE(net.run(copy->payments().pay(request_for(b, rows))));
  PayoutRun run(copy.wallet(), copy.quorum(), b, {});
  EXPECT_TRUE(net.run(run.plan(rows)).value().problems.contains(1));
  EXPECT_EQ(net[0].account(b)->next, SequenceNumber(0));
}

TEST_F(ReferenceTest, are_not_blocked_by_the_history_of_a_gift) {
  Person stranger(net, directory / "stranger", 2, 1);
  ASSERT_TRUE(net.run(transfer_once(*stranger, c, to(a, 1), "rent")));
  ASSERT_TRUE(net.run(stranger->accounts().give(c, alice->keys().make_key().value())));
  ASSERT_TRUE(net.run(alice->accounts().adopt(c, "")) && net.run(alice->accounts().sync(c)));
  EXPECT_TRUE(pay("rent", 300));
}

TEST_F(ReferenceTest, are_not_blocked_by_what_a_stranger_in_the_file_has_paid_to_other_recipients) {
  Person stranger(net, directory / "stranger", 2, 1);
  ASSERT_TRUE(net.run(stranger->accounts().give(c, alice->keys().make_key().value())));
  Person copy(alice, directory / "copy");  // which stands for the stranger, so that no change of owner follows
  ASSERT_TRUE(net.run(copy->accounts().adopt(c, "")));
  ASSERT_TRUE(net.run(transfer_once(*copy, c, to(a, 300), "rent")));
  ASSERT_TRUE(net.run(transfer_once(*copy, c, to(b, 300), "gas")));
  PaymentRequest to_key{
      .from = c, .payments = to(b, 300), .key = stranger->keys().make_key().value(), .references = {"key"}};
  ASSERT_TRUE(net.run(copy->payments().pay(to_key)));
  ASSERT_TRUE(net.run(alice->accounts().adopt(c, "")) && net.run(alice->accounts().sync(c)));

  const std::vector<Payout> rows{{to(b, 300).front(), "rent"}, {to(c, 300).front(), "gas"}};
  PayoutRun run(alice.wallet(), alice.quorum(), a, {});
  EXPECT_TRUE(net.run(run.plan(rows)).value().problems.empty());
  EXPECT_TRUE(net.run(alice->payments().pay(request_for(a, rows))));
  to_key.from = a;
  to_key.key = stranger->keys().make_key().value();
  EXPECT_TRUE(net.run(alice->payments().pay(to_key)));
}

TEST_F(ReferenceTest, of_a_lost_order_are_unused_for_a_command_and_its_dry_run) {
  Person copy(alice, directory / "copy");
  for (std::size_t i = 0; i < 4; ++i) net[i].refuse_releases(true);
  ASSERT_EQ(pay("may", 300).error().kind, FailureKind::unavailable);
  for (std::size_t i = 0; i < 4; ++i) net[i].intercept(nullptr);
  EXPECT_EQ(pay("may", 30).error().kind, FailureKind::invalid);
  EXPECT_EQ(paid(), 0U) << "a conflict sends nothing";
  ASSERT_TRUE(net.run(transfer(*copy, a, to(c, 1))));
  for (const bool dry_run : {true, false}) {
    EXPECT_FALSE(quote(alice, a, to(b, 300), "may").value().earlier);
    PayoutRun run(alice.wallet(), alice.quorum(), a, {.dry_run = dry_run});
    EXPECT_EQ(net.run(run.plan({{to(b, 300).front(), "may"}})).value().unpaid.size(), 1U);
  }
}

TEST_F(ReferenceTest, of_a_file_or_of_a_payment_to_a_key_are_refused_beside_an_equal_order_that_has_none) {
  alice.leave_pending(a, to(b, 300));
  PayoutRun run(alice.wallet(), alice.quorum(), a, {});
  EXPECT_EQ(net.run(run.plan({{to(b, 300).front(), "may"}})).error().kind, FailureKind::other_pending);
  PaymentRequest payment{.from = b, .payments = to(b, 40), .key = net.key(5).public_key()};
  {
    for (const auto& validator : net.validators) validator->set_delays([] { return std::chrono::milliseconds(1); });
    TaskScope scope;
    const Running running(scope, alice->payments().pay(payment));
    while (!alice->accounts().view(b)->pending) net.executor.advance(std::chrono::microseconds(100));
  }
  alice.restart();
  payment.references = {"may"};
  Payments& payments = alice->payments();
  EXPECT_EQ(net.run(payments.quote(payment)).error().kind, FailureKind::other_pending);
  EXPECT_EQ(net.run(payments.pay(payment)).error().kind, FailureKind::other_pending);
}

TEST_F(ReferenceTest, of_another_payment_is_refused) {
  ASSERT_TRUE(pay("invoice 7", 300));
  EXPECT_EQ(pay("invoice 7", 301).error().kind, FailureKind::invalid);
  EXPECT_EQ(net.run(transfer_once(*alice, b, to(a, 300), "invoice 7")).error().kind, FailureKind::invalid);
  EXPECT_EQ(paid(), 300U + tag);
}

TEST_F(ReferenceTest, pay_once_each_when_asked_for_at_the_same_moment) {
  for (std::size_t i = 0; i < net.validators.size(); ++i)
    net[i].set_delays([] { return std::chrono::microseconds(400); });
  {
    TaskScope scope;
    const Running one(scope, transfer_once(*alice, a, to(b, 100), "invoice 1"));
    EXPECT_EQ(net.run(transfer_once(*alice, b, to(c, 100), "invoice 1")).error().kind, FailureKind::unavailable);
    EXPECT_TRUE(pay("invoice 1", 100).value().acknowledged.empty());
    const Running other(scope, transfer_once(*alice, a, to(b, 100), "invoice 2"));  // of the same sum
    while (!one.done() || !other.done()) net.executor.advance(std::chrono::microseconds(100));
  }
  EXPECT_EQ(paid(), 200U + 2 * tag);
  const auto first = alice->references().find("invoice 1");
  const auto second = alice->references().find("invoice 2");
  ASSERT_TRUE(first && *first && second && *second);
  EXPECT_TRUE((*first)->done && (*second)->done);
  EXPECT_NE((*first)->request.sequence_number, (*second)->request.sequence_number);
  ASSERT_TRUE(pay("invoice 1", 100));
  EXPECT_EQ(paid(), 200U + 2 * tag);
}

// Signed, and perhaps sent to some: whatever moment the wallet is killed at.
TEST_F(ReferenceTest, pay_once_after_a_crash_at_any_moment) {
  for (std::size_t i = 0; i < net.validators.size(); ++i)
    net[i].set_delays([] { return std::chrono::microseconds(400); });
  std::uint64_t expected = 0;
  int cut_off = 0;
  for (int turns = 0; turns < 40; ++turns) {
    const std::string reference = "invoice " + std::to_string(turns);
    {
      TaskScope scope;
      const Running running(scope, transfer_once(*alice, a, to(b, 100), reference));
      for (int i = 0; i < turns && !running.done(); ++i) net.executor.advance(std::chrono::microseconds(100));
      if (!running.done()) ++cut_off;
    }
    alice.restart();
    const auto again = pay(reference, 100);
    ASSERT_TRUE(again) << turns << ": " << again.error().message;
    expected += 100 + tag;
    ASSERT_EQ(paid(), expected) << turns;
  }
  EXPECT_GT(cut_off, 10);
}

TEST_F(ReferenceTest, are_not_needed_to_resume_an_order_that_another_client_has_completed) {
  alice.leave_pending(a, to(b, 300));
  const Request request = alice->accounts().view(a).value().pending.value();
  const auto quorum = net.driver();
  const auto copy = net.account(*quorum, 0);
  copy->restore(net.network.order(request, net.key(0)), std::nullopt, std::nullopt);
  ASSERT_TRUE(net.run(copy->finish_pending()));
  EXPECT_EQ(net.run(transfer(*alice, a, to(b, 300))).value().request, request);
  EXPECT_EQ(paid(), 300U + tag);
}

// Killed when it had just signed; then a copy of the wallet was faster.
TEST_F(ReferenceTest, pay_with_the_next_number_if_a_copy_won_that) {
  abandon_after_votes(1, "invoice 7", 300);
  const auto quorum = net.driver();
  const auto copy = net.account(*quorum, 0);
  ASSERT_TRUE(net.run(copy->run(Skip{})));
  const auto done = pay("invoice 7", 300);
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(done->request.sequence_number, SequenceNumber(1));
  EXPECT_EQ(paid(), 300U + tag);
}

TEST_F(ReferenceTest, are_found_at_the_number_of_a_lost_order) {
  for (const bool adopts : {true, false}) {
    const Uid from = adopts ? a : b;
    const std::string reference = "invoice " + from.text();
    Person backup(alice, directory / from.text());
    ASSERT_TRUE(net.run(transfer_once(*backup, from, to(c, 300), reference)));
    // The wallet signs for the same number, from an outdated read.
    const ChainState chain = alice->accounts().view(from).value().chain;
    const Request lost{first_epoch, from, chain.next, chain.head, protocol::testing::pay(c, 11)};
    alice.crash();
    {
      const auto file = WalletFile::open(alice.file(), net.executor, net.network.id(), {}).value();
      ASSERT_TRUE(net.run(file->save_order(net.network.order(lost, net.key(adopts ? 0 : 1)), {}, {})));
    }
    alice.start();
    if (adopts) ASSERT_TRUE(net.run(alice->accounts().adopt(from, "")));
    EXPECT_TRUE(net.run(alice->references().peek(from, {reference})).value().front());
    const auto again = net.run(transfer_once(*alice, from, to(c, 300), reference));
    ASSERT_TRUE(again) << again.error().message;
    EXPECT_EQ(again->request.sequence_number, SequenceNumber(0));
  }
}

TEST_F(ReferenceTest, pay_once_from_an_older_backup) {
  Person restored(alice, directory / "restored");
  const Request first = pay("invoice 7", 300).value().request;
  ASSERT_TRUE(pay("invoice 8", 300));
  const auto again = net.run(transfer_once(*restored, a, to(b, 300), "invoice 7"));
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(again->request, first);
  EXPECT_TRUE(again->acknowledged.empty());
  EXPECT_EQ(net.run(transfer_once(*restored, a, to(b, 301), "invoice 8")).error().kind, FailureKind::invalid);
  EXPECT_FALSE(recall(restored, "invoice 9"));
  EXPECT_EQ(paid(), 600U + 2 * tag);
}

TEST_F(ReferenceTest, a_backup_does_not_report_an_abandoned_payment_as_unpaid) {
  Person restored(alice, directory / "restored");
  abandon_after_votes(2, "refund", 300);
  const auto found = recall(restored, "refund");
  EXPECT_TRUE(found && found->done);
  EXPECT_EQ(paid(), 300U + tag);
}

Task<Outcome<void>> require_first(SequenceNumber next) {
  if (next == SequenceNumber(0)) co_return Outcome<void>{};
  co_return failed(FailureKind::invalid, "refunded already");
}

TEST_F(ReferenceTest, a_history_check_sees_a_payment_that_is_completed_just_before_signing) {
  Person restored(alice, directory / "restored");
  abandon_after_votes(2, "refund", 300);
  const auto is_first = [&] { return require_first(restored->accounts().view(a)->chain.next); };
  const auto second = net.run(
      restored->payments().pay({.from = a, .payments = to(b, 300), .references = {"another key"}, .check = is_first}));
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().message, "refunded already");
  EXPECT_EQ(paid(), 300U + tag);
}

TEST_F(ReferenceTest, find_the_payment_that_emptied_the_account) {
  Person restored(alice, directory / "restored");
  ASSERT_TRUE(pay("all", 1'000'000 - tag));
  EXPECT_TRUE(net.run(transfer_once(*restored, a, to(b, 1'000'000 - tag), "all")).value().acknowledged.empty());
}

TEST_F(ReferenceTest, pay_once_from_a_backup_whenever_the_original_was_lost) {
  for (std::size_t i = 0; i < net.validators.size(); ++i)
    net[i].set_delays([] { return std::chrono::microseconds(400); });
  Person restored(alice, directory / "restored");
  for (std::uint64_t ticks = 0; ticks < 20; ++ticks) {
    const std::string reference = "invoice " + std::to_string(ticks);
    ASSERT_TRUE(net.run(alice->accounts().sync(a)));
    {
      TaskScope scope;
      const Running running(scope, transfer_once(*alice, a, to(b, 100), reference));
      for (std::uint64_t i = 0; i < ticks && !running.done(); ++i) net.executor.advance(std::chrono::microseconds(200));
    }
    alice.restart();
    ASSERT_TRUE(net.run(transfer_once(*restored, a, to(b, 100), reference))) << ticks;
    ASSERT_TRUE(pay(reference, 100)) << ticks;
    ASSERT_EQ(paid(), (ticks + 1) * (100 + tag)) << ticks;
  }
}

TEST_F(ReferenceTest, pay_once_if_a_copy_has_completed_the_abandoned_order) {
  Person copy(alice, directory / "copy");
  abandon_after_votes(2, "invoice 7", 300);
  ASSERT_TRUE(net.run(transfer(*copy, a, to(c, 1))));
  EXPECT_EQ(pay("invoice 7", 300).value().request.sequence_number, SequenceNumber(0));
  EXPECT_EQ(net[0].account(a)->next, SequenceNumber(2));
}

TEST_F(ReferenceTest, do_not_name_the_request_that_won_their_number) {
  abandon_after_votes(1, "invoice 7", 300);
  const auto quorum = net.driver();
  ASSERT_TRUE(net.run(net.account(*quorum, 0)->transfer(to(c, 1))));
  ASSERT_TRUE(net.run(alice->accounts().sync(a)));
  EXPECT_FALSE(alice->references().find("invoice 7").value());
  EXPECT_EQ(pay("invoice 7", 300).value().request.sequence_number, SequenceNumber(1));
}

TEST_F(ReferenceTest, name_an_untagged_transfer_of_an_earlier_release) {
  const std::vector<Payment> payments(256, to(b, 1).front());
  const ChainState chain = alice->accounts().view(a).value().chain;
  const Request old{first_epoch, a, chain.next, chain.head, Transfer{{payments.begin(), payments.end()}}};
  alice.crash();
  {
    const auto file = WalletFile::open(alice.file(), net.executor, net.network.id(), {}).value();
    ASSERT_TRUE(net.run(file->save_order(net.network.order(old, net.key(0)), {"wages"}, {})));
  }
  alice.start();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(net.run(transfer_once(*alice, a, payments, "wages")).value().request, old);
  EXPECT_EQ(net.run(transfer_once(*alice, a, payments, "bonus")).error().kind, FailureKind::invalid);
  EXPECT_EQ(paid(), 256U);
}

TEST_F(ReferenceTest, pay_once_when_two_copies_race_with_different_clocks) {
  Person copy(alice, directory / "copy");
  for (const auto& validator : net.validators) validator->set_delays([] { return std::chrono::milliseconds(700); });
  const PaymentRequest request{.from = a, .payments = to(b, 300), .references = {"may"}};
  TaskScope scope;
  const Running one(scope, alice->payments().pay(request));
  net.executor.advance(std::chrono::seconds(1));
  const Running other(scope, copy->payments().pay(request));
  while (!one.done() || !other.done()) net.executor.advance(std::chrono::milliseconds(10));
  EXPECT_NE(std::holds_alternative<Paid>(one.result().value()), std::holds_alternative<Paid>(other.result().value()));
  EXPECT_EQ(paid(), 300U + tag);
}

TEST_F(ReferenceTest, respect_the_fee_limit) {
  alice.restart({.fee_max = Amount(0)});
  EXPECT_EQ(pay("invoice 7", 300).error().kind, FailureKind::invalid);
  EXPECT_FALSE(alice->accounts().view(a)->pending);
  EXPECT_EQ(paid(), 0U);
}

TEST_F(ReferenceTest, name_accounts) {
  ASSERT_TRUE(alice->accounts().set_label(a, "savings"));
  ASSERT_TRUE(alice->accounts().set_contact("bob", c));
  EXPECT_EQ(*alice->accounts().find_account("savings"), a);
  alice.restart();
  EXPECT_EQ(*alice->accounts().find_account("bob"), c);
  EXPECT_EQ(*alice->accounts().find_account("carol"), std::nullopt);
  ASSERT_TRUE(alice->accounts().set_contact("savings", c));
  EXPECT_EQ(alice->accounts().find_account("savings").error().kind, ErrorKind::invalid_input) << "it says two accounts";
  ASSERT_TRUE(alice->accounts().set_contact("savings", std::nullopt));
  EXPECT_EQ(*alice->accounts().find_account("savings"), a);
  EXPECT_EQ(alice->accounts().contacts()->size(), 1U);
  ASSERT_TRUE(alice->accounts().set_contact("exchange", c, 42));
  EXPECT_EQ(*alice->accounts().find_payee("exchange"), (Payee{c, 42}));
  EXPECT_EQ(alice->accounts().find_account("exchange").error().kind, ErrorKind::invalid_input)
      << "it would drop the 42";
}

}  // namespace
}  // namespace zef::wallet
