#include "wallet/payouts/payouts.h"

#include "client/tags.h"
#include "wallet/file/wallet_file.h"
#include "wallet/payouts/payout_run.h"
#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/payees.h"

namespace zef::wallet::testing {
namespace {

class Batches : public PayerAndNewcomer {
 protected:
  std::vector<Payout> rows(int first, int end, std::uint64_t amount = 1000) {
    std::vector<Payout> payouts;
    for (int i = first; i < end; ++i) payouts.push_back({to(b, amount).front(), "row " + std::to_string(i)});
    return payouts;
  }
  Task<Outcome<void>> pay_all(Person& who, std::vector<Payout> payouts) {
    PayoutRun run(who.wallet(), who.quorum(), a, {});
    ZEF_CO_TRY_ASSIGN(auto& plan, co_await run.plan(std::move(payouts)));
    EXPECT_TRUE(plan.problems.empty());
    co_return co_await run.pay(plan, [](std::size_t, Amount) {});
  }
  std::int64_t received() { return static_cast<std::int64_t>(balance(b) - 1'000'000'000); }
};

TEST_F(Batches, pay_each_row_once_across_a_crash_at_any_step) {
  slow_down();
  for (int step = 0; step < 8; ++step) {
    crash_after(step, alice, pay_all(alice, rows(0, 5 * step + 5)));
    ASSERT_TRUE(net.run(pay_all(alice, rows(0, 5 * step + 5))));
    ASSERT_EQ(received(), 5000 * (step + 1));
  }
}

TEST_F(Batches, pay_each_row_once_when_copies_race_with_overlapping_lists) {
  Person copy(alice, directory / "copy");
  for (const auto& validator : net.validators)
    validator->set_delays([this] { return tick * static_cast<int>(net.rng.below(20)); });
  for (int first = 0; first < 100; first += 10) {
    TaskScope scope;
    const Running other(scope, pay_all(copy, rows(first + 3, first + 10)));
    ASSERT_TRUE(net.run(pay_all(alice, rows(first, first + 7))));
    while (!other.done()) net.executor.advance(tick);
    ASSERT_TRUE(other.result());
    ASSERT_EQ(received(), 1000 * (first + 10));
  }
}

TEST_F(Batches, are_found_row_by_row_by_a_restored_backup) {
  Person backup(alice, directory / "backup");
  ASSERT_TRUE(net.run(pay_all(alice, rows(0, 7))));
  PayoutRun dry(backup.wallet(), backup.quorum(), a, {.dry_run = true});
  EXPECT_EQ(net.run(dry.plan(rows(0, 9)))->paid, 7U);
  EXPECT_EQ(net.run(dry.plan(rows(5, 9, 2000)))->problems.size(), 2U);
  const Completed batch = net.run(transfer_once(*backup, a, to(b, 1000), "row 2")).value();
  EXPECT_EQ(received(), 7000);
  std::uint64_t shares = 0;
  for (const Payout& row : rows(0, 7))
    shares += fee_share(net.network.network(), **backup->references().find(a, row.reference)).value();
  EXPECT_EQ(shares, batch.fee.value() + 7 + 1);
}

TEST_F(Batches, are_read_once_for_all_their_rows_which_another_copy_then_records) {
  Person copy(alice, directory / "copy");
  ASSERT_TRUE(net.run(pay_all(alice, rows(0, 3))));
  ASSERT_TRUE(net.run(copy->accounts().catch_up(a)));
  const std::vector<std::string> references{"new", "row 2", "/row 0", "other", "row 1"};
  for (Person* who : {&alice, &copy}) {
    References& book = (*who)->references();
    const auto found = book.find_all(a, references).value();
    ASSERT_EQ(found.size(), references.size());
    EXPECT_FALSE(found[0] || found[3]);
    for (const auto& [position, row] : std::map<std::size_t, int>{{1, 2}, {2, 0}, {4, 1}}) {
      EXPECT_EQ(found[position].value().id().index, 2 * row);
      EXPECT_EQ(found[position]->batch, found[1]->batch) << "one copy of the request";
      EXPECT_TRUE(book.find("row " + std::to_string(row)).value()) << "recorded";
    }
    EXPECT_EQ(book.count_unused(a, references), 1U);
    EXPECT_EQ(book.count_unused(a, std::span(references).subspan(1)), 0U);
    EXPECT_EQ(book.count_unused(a, std::span(references).first(1)), 1U);
  }
}

TEST_F(Batches, give_each_row_the_id_and_the_customer_that_its_recipient_sees) {
  std::vector<Payout> payouts = rows(0, 3);
  for (Customer i = 0; i < payouts.size(); ++i) payouts[i].payment = payment_to({b, 40 + i}, Amount(1000)).value();
  ASSERT_TRUE(net.run(pay_all(alice, payouts)));
  const Request batch = alice->references().find(a, "row 0").value()->whole();
  const std::vector<PaymentId> ids = payment_ids(&batch, b);
  ASSERT_EQ(ids.size(), 3U);
  EXPECT_EQ(payment_ids(batch), ids) << "the carrier has none";
  EXPECT_TRUE(payment_ids(&batch, a).empty());
  for (std::size_t i = 0; i < payouts.size(); ++i) {
    EXPECT_EQ(ids[i], (PaymentId{a, batch.sequence_number, static_cast<std::uint8_t>(2 * i)}));
    EXPECT_EQ(customer_of(payments_of(&batch, b).at(i)), 40 + i);
    EXPECT_EQ(alice->references().find(a, payouts[i].reference).value()->id(), ids[i]);
    EXPECT_EQ(referenced_id(net.network.network().id, batch, "/" + payouts[i].reference), ids[i]);
  }
  const auto other = net.run(transfer_once(*alice, a, {payouts[0].payment}, "row 1"));
  EXPECT_EQ(other.error().kind, FailureKind::invalid) << "the reference has paid another customer";
  EXPECT_EQ(received(), 3000);
}

TEST_F(Batches, suspect_a_rewritten_reference_only_for_the_same_customer) {
  const auto row = [&](Customer customer, const char* reference) {
    return std::vector<Payout>{{payment_to({b, customer}, Amount(1000), "rent").value(), reference}};
  };
  ASSERT_TRUE(net.run(pay_all(alice, row(42, "007"))));
  PayoutRun dry(alice.wallet(), alice.quorum(), a, {.dry_run = true});
  EXPECT_EQ(net.run(dry.plan(row(42, "7")))->problems.size(), 1U);
  EXPECT_EQ(net.run(dry.plan(row(43, "7")))->problems.size(), 0U);
}

TEST_F(Batches, suspect_a_reference_that_has_only_been_exported_differently) {
  PayoutRun dry(alice.wallet(), alice.quorum(), a, {.dry_run = true});
  std::uint64_t amount = 1001, memos = 0;
  const auto row = [&](const char* reference) {  // each with a memo of its own
    return std::vector<Payout>{{payment_to({b, {}}, Amount(amount), "m" + std::to_string(++memos)).value(), reference}};
  };
  for (const auto& [paid, exported, next] : std::vector<std::array<const char*, 3>>{
           {"lohn-05-Müller", "lohn-05-Muller", "lohn-06-Muller"},
           {"INV–2027–7", "INV-2027-7", "REF-2027-7"},
           {"3f2504e0-4f89", "3F2504E0-4F89", "3F2504E0-4A89"},
           {"müller-6", "MÜLLER-6", "müller-7"},
           {"2027-05", "май.27", "2027-06"},
           {"05-01", "5月1日", "ref-06-01"},
           {"2028-05", "maj-28", "ref-2028-06"},
           {"1234567890123456789", "1234567890123456800", "ref-1234567890123456800"},
           {"000224", "224", "225"},
           {"maj 2028", "maj-28", "maj 2029"},
           {"5 Май 2027", "05.май.27", "6 Май 2027"},
           {"123456789012", "123457000000", "123456789013"},
           {"321", "ref-321", "ref-322"},
           {"000123", "'000123", "000124"}}) {
    ASSERT_TRUE(net.run(pay_all(alice, row(paid))));
    EXPECT_EQ(net.run(dry.plan(row(exported)))->problems.size(), 1U) << exported;
    EXPECT_EQ(net.run(dry.plan(row(next)))->problems.size(), 0U) << next;
    amount += 10;
    EXPECT_EQ(net.run(dry.plan(row(exported)))->problems.size(), 0U) << "another amount";
  }
}

TEST_F(Batches, suspect_a_rewritten_reference_beside_a_rounded_amount) {
  const auto row = [&](std::uint64_t amount, const char* reference) {
    return std::vector<Payout>{{payment_to({b, {}}, Amount(amount), "").value(), reference}};
  };
  ASSERT_TRUE(net.run(pay_all(alice, row(2845, "000456"))));
  PayoutRun dry(alice.wallet(), alice.quorum(), a, {.dry_run = true});
  for (const std::uint64_t amount : {2840U, 2850U, 2800U, 3000U}) {
    EXPECT_EQ(net.run(dry.plan(row(amount, "456")))->problems.size(), 1U) << amount;
    EXPECT_EQ(net.run(dry.plan(row(amount, "457")))->problems.size(), 0U) << amount;
  }
  EXPECT_EQ(net.run(dry.plan(row(2900, "456")))->problems.size(), 0U);
  ASSERT_TRUE(net.run(pay_all(alice, row(7100, "789"))));
  EXPECT_EQ(net.run(dry.plan(row(7061, "000789")))->problems.size(), 1U) << "the original, after its export";
  EXPECT_EQ(net.run(dry.plan(row(7049, "000789")))->problems.size(), 0U);
  ASSERT_TRUE(net.run(pay_all(alice, row(500, "790"))));
  EXPECT_EQ(net.run(dry.plan(row(460, "000790")))->problems.size(), 1U);
}

TEST_F(Batches, skip_the_rows_that_the_shop_has_paid_under_the_same_key) {
  Person backup(alice, directory / "backup");
  std::vector<Payout> keys = rows(0, 2);
  for (Payout& key : keys) key.reference = "/" + key.reference;
  ASSERT_TRUE(net.run(pay_all(alice, keys)));
  for (Person* who : {&alice, &backup}) {
    PayoutRun dry(who->wallet(), who->quorum(), a, {.dry_run = true});
    EXPECT_EQ(net.run(dry.plan(rows(0, 3)))->paid, 2U);
    EXPECT_EQ(net.run(dry.plan(rows(1, 3, 2000)))->problems.size(), 1U);
    ASSERT_TRUE(net.run(transfer_once(who->wallet(), a, to(b, 1000), "row 1")));
  }
  EXPECT_EQ(received(), 2000);
}

TEST_F(Batches, stay_pending_while_a_row_has_a_problem) {
  for (const auto& validator : net.validators) validator->refuse_releases(true);
  ASSERT_FALSE(net.run(pay_all(alice, rows(0, 2))));
  for (const auto& validator : net.validators) validator->refuse_releases(false);
  alice.restart();
  std::vector<Payout> corrected = rows(0, 2);
  corrected.front().payment.amount = Amount(500);
  PayoutRun run(alice.wallet(), alice.quorum(), a, {});
  EXPECT_TRUE(net.run(run.plan(corrected)).value().problems.at(0).contains("'zef wallet skip 4'"));
  EXPECT_EQ(received(), 0);
  SharedAccounts shared(alice.wallet());
  ASSERT_TRUE(net.run(shared.run(a, net.run(shared.plan_skip(a)).value())));
  ASSERT_TRUE(net.run(pay_all(alice, corrected)));
  EXPECT_EQ(received(), 1500);
}

TEST_F(Batches, are_refused_from_another_account) {
  std::vector<Payout> payouts = rows(0, 3);
  for (Payout& payout : payouts) payout.payment.recipient = Account{Uid::genesis(6)};
  ASSERT_TRUE(net.run(pay_all(alice, std::vector<Payout>(payouts.begin() + 1, payouts.end()))));
  PayoutRun run(alice.wallet(), alice.quorum(), b, {});
  const PayoutPlan plan = net.run(run.plan(payouts)).value();
  ASSERT_EQ(plan.problems.size(), 2U);
  EXPECT_TRUE(plan.problems.at(2).contains("operation 0 of account 4; to repeat that payment, pay from account 4"))
      << plan.problems.at(2);
}

TEST_F(Batches, state_their_time_without_a_payment_that_the_history_shows) {
  const Balance before = balance(a);
  ASSERT_TRUE(net.run(pay_all(alice, rows(0, 3))) && net.run(alice->accounts().sync(a)));
  const auto history = alice->accounts().history(a).value();
  ASSERT_EQ(history.size(), 1U);
  EXPECT_TRUE(time_of(history.front().request->operation));
  EXPECT_EQ(history.front().amount, Amount(3000));
  EXPECT_EQ(balance(a), before - 3000 - history.front().fee.value());
}

TEST_F(Batches, that_a_copy_pays_after_the_plan_count_as_paid_earlier) {
  Person copy(alice, directory / "copy");
  PayoutRun run(alice.wallet(), alice.quorum(), a, {});
  PayoutPlan plan = net.run(run.plan(rows(0, 5))).value();
  ASSERT_TRUE(net.run(pay_all(copy, rows(0, 3))));
  std::size_t paid_now = 0;
  ASSERT_TRUE(net.run(run.pay(plan, [&](std::size_t count, Amount) { paid_now += count; })));
  EXPECT_EQ(paid_now, 2U);
  EXPECT_EQ(plan.paid, 3U);
  EXPECT_EQ(plan.paid_by.size(), 3U);
  EXPECT_TRUE(plan.amount == 2000);
  EXPECT_EQ(received(), 5000);
}

TEST_F(Batches, are_found_in_a_history_that_an_earlier_release_has_fetched) {
  Person backup(alice, directory / "backup");
  ASSERT_TRUE(net.run(pay_all(alice, rows(0, 3))));
  for (int i = 0; i < 65; ++i) ASSERT_TRUE(net.run(transfer(*alice, a, to(Uid::genesis(6), 1000))));
  ASSERT_TRUE(net.run(backup->accounts().sync(a)));
  backup.crash();
  ASSERT_TRUE(Database::open(backup.file()).value()->run("DELETE FROM transfer_tags"));
  for (const std::string reference : {"row 0", "row 1"}) {
    backup.restart();
    ASSERT_TRUE(net.run(transfer_once(*backup, a, to(b, 1000), reference)));
  }
  EXPECT_EQ(received(), 3000);
}

TEST_F(Batches, are_not_confused_with_memos_that_resemble_tags) {
  std::vector<Payment> payments{to(b, 1000).front(), {Burn{}, tag_amount, {}}, to(b, 1000).front()};
  for (Payment& payment : payments) payment.memo.assign(tag_bytes, 'm');
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(net.run(transfer_once(*alice, a, payments, "odd")));
  payments.front().memo = reference_tag(net.network.id(), a, "guessed").memo;
  EXPECT_FALSE(net.run(transfer_once(*alice, a, {payments.front()}, "guessed")));
  EXPECT_EQ(received(), 2000);
}

TEST_F(Batches, fail_only_the_payouts_that_are_invalid_or_unfunded) {
  std::vector<Payout> payouts = rows(0, 7);
  payouts[2].payment.amount = Amount(2'000'000'000);
  payouts[4].payment.recipient = Account{Uid::genesis(999'999)};
  Payouts queue(alice.wallet(), a);
  TaskScope scope;
  std::vector<Running<Outcome<PaymentResult>>> calls;
  for (const Payout& payout : payouts) calls.emplace_back(scope, queue.pay(payout));
  net.executor.advance(std::chrono::seconds(30));
  for (std::size_t i = 0; i < calls.size(); ++i)
    EXPECT_TRUE(calls[i].done() && calls[i].result().has_value() == (i != 2 && i != 4)) << i;
  EXPECT_EQ(received(), 5000);
  EXPECT_EQ(summary(a).next, SequenceNumber(3));
}

TEST_F(Batches, stop_before_a_recipient_that_has_closed_since_the_plan) {
  Person carol(net, directory / "carol", 6, 1);
  std::vector<Payout> payouts = rows(0, 200);
  payouts.back().payment.recipient = Account{Uid::genesis(6)};
  PayoutRun run(alice.wallet(), alice.quorum(), a, {});
  PayoutPlan plan = net.run(run.plan(payouts)).value();
  ASSERT_TRUE(net.run(close_for_good(*carol, carol.quorum(), Uid::genesis(6))));
  const auto paid = net.run(run.pay(plan, [](std::size_t, Amount) {}));
  EXPECT_TRUE(!paid && paid.error().kind == FailureKind::closed);
  EXPECT_EQ(received(), 199'000);
}

TEST_F(Batches, a_reported_payment_is_no_retry_after_a_restart) {
  for (const bool referenced : {false, true}) {
    ASSERT_TRUE(net.run(transfer_unconfirmed(*alice, a, to(b, 1000))));
    alice.restart();
    ASSERT_TRUE(net.run(referenced ? transfer_once(*alice, a, to(b, 1000), "r") : transfer(*alice, a, to(b, 1000))));
  }
  EXPECT_EQ(received(), 4000);
}

}  // namespace
}  // namespace zef::wallet::testing
