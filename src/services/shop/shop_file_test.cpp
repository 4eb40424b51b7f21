#include "shop/shop_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "files/files.h"
#include "shop/testing/shop_file_fixture.h"

namespace zef::shop {
namespace {

using codec::Json;
using protocol::Amount;
using protocol::Uid;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::uint64_t bytes_read() {
  std::string name;
  std::uint64_t bytes = 0;
  std::ifstream("/proc/self/io") >> name >> bytes;
  return bytes;
}

TEST_F(ShopFileTest, a_retry_beyond_the_longest_delay_is_due) {
  const std::chrono::hours day(24);
  add({payment(till_, 1, 0, 100)});
  WebhookDelivery delivery = file_->deliveries(std::nullopt, {}).value().at(0);
  delivery.status = DeliveryStatus::retrying;
  delivery.next_attempt = now_ + day;
  ASSERT_TRUE(file_->save(delivery));
  EXPECT_FALSE(file_->first_due_retry(now_, day).value());
  EXPECT_TRUE(file_->first_due_retry(now_ + day, day).value());
  EXPECT_TRUE(file_->first_due_retry(now_ - day, day).value());
}

TEST_F(ShopFileTest, a_payment_is_one_event_however_often_it_is_told) {
  add({payment(till_, 0, 1, 5), payment(till_, 0, 2, 6)}, "here");
  open();
  EXPECT_EQ(file_->arrivals_state().value(), "here");
  add({payment(till_, 0, 1, 5)});
  add({payment(till_, 1, 1, 7, "\xff<b>")});
  EXPECT_THAT(ids(0), ElementsAre(1, 2, 3));
  EXPECT_THAT(ids(2), ElementsAre(3));
  const Json event = Json::parse(file_->events(2, 1).value()[0].json);
  EXPECT_EQ(event["id"], 3);
  EXPECT_EQ(event["timestamp"], "2023-11-14T22:13:20Z");
  EXPECT_EQ(event["data"]["amount"], "7");
  EXPECT_EQ(event["data"]["payments"][0]["memo"], "\xef\xbf\xbd<b>");
}

TEST_F(ShopFileTest, counts_follow_each_change_without_reading_the_rows) {
  const auto counts = [&] {
    const ShopCounts it = file_->counts().value();
    return std::vector{it.open_invoices, it.unmatched_payments, it.pending_webhooks, it.retrying_webhooks};
  };
  add_invoice("paid");
  add_invoice("open");
  add({payment(till_, 0, 0, 100, "paid"), payment(till_, 0, 1, 5)});
  ASSERT_TRUE(file_->save({.event = {.id = 1}, .status = DeliveryStatus::retrying}));
  const auto followed = counts();
  EXPECT_THAT(followed, ElementsAre(1, 1, ids(0).size() - 1, 1));
  open();
  EXPECT_EQ(counts(), followed);

  file_.reset();
  ASSERT_TRUE(sqlite::Database::open(directory_ / "w.shop").value()->run(R"(
    WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 20000)
    INSERT INTO payments(id, account, sender, sequence_number, amount, memo, received_at, invoice)
    SELECT n, '3', '9', n, '5', hex(zeroblob(100)), 0, '' FROM numbers)"));
  open();
  const std::uint64_t before = bytes_read();
  EXPECT_EQ(counts().at(1), 20'001U);
  EXPECT_LT(bytes_read() - before, 65'536U);
}

TEST_F(ShopFileTest, events_wait_for_delivery_in_the_order_of_their_account) {
  add({payment(till_, 0, 1, 5), payment(Uid::genesis(4), 0, 1, 5), payment(till_, 0, 2, 6)});
  EXPECT_THAT(file_->accounts_with_pending().value(), ::testing::UnorderedElementsAre("3", "4"));
  EXPECT_EQ(file_->first_pending("3").value()->event.id, 1U);
  ASSERT_TRUE(file_->save({.event = {.id = 1}, .status = DeliveryStatus::retrying}));
  EXPECT_EQ(file_->first_pending("3").value()->event.id, 3U);
  ASSERT_TRUE(file_->save({.event = {.id = 3}, .status = DeliveryStatus::delivered}));
  EXPECT_FALSE(file_->first_pending("3").value());
  EXPECT_THAT(file_->accounts_with_pending().value(), ElementsAre("4"));
}

TEST_F(ShopFileTest, invoices_are_settled_by_payments_with_their_reference) {
  const Invoice invoice{.reference = "order 7", .account = till_, .amount = Amount(100)};
  ASSERT_TRUE(file_->add_invoice(invoice, false, now_));
  ASSERT_TRUE(file_->add_invoice(invoice, false, now_));
  EXPECT_EQ(
      file_->add_invoice({.reference = "order 7", .account = till_, .amount = Amount(1)}, false, now_).error().kind,
      ErrorKind::refused);
  add({payment(till_, 0, 1, 60, "order 7"),
       payment(Uid::genesis(4), 0, 1, 60, "order 7")});  // the other account's is not for it
  EXPECT_FALSE(file_->invoice("order 7").value().settled());
  add({payment(till_, 0, 2, 40, "order 7")});
  EXPECT_TRUE(file_->invoice("order 7").value().settled());
  EXPECT_THAT(file_->events(2, 1).value()[0].json, HasSubstr(R"("settled":true,"settled_now":true)"));
  add({payment(till_, 0, 3, 1, "order 7")});
  EXPECT_THAT(newest_event().dump(), HasSubstr(R"("settled":true,"settled_now":false)"));
  EXPECT_EQ(file_->invoice("order 8").error().kind, ErrorKind::not_found);
}

TEST_F(ShopFileTest, one_of_many_payments_in_a_transfer_settles_an_invoice) {
  add_invoice("r");
  client::Arrival many = payment(till_, 1, 0, 40, "r");
  for (std::uint8_t index = 1; index < 4; ++index) {
    many.payments.push_back(many.payments.front());
    many.ids.push_back({many.credit.sender, many.credit.sequence_number, index});
  }
  add({many});
  const Json entries = newest_event("payment.received")["data"]["payments"];
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(entries[i]["invoice"]["settled_now"], i == 2) << i;
  EXPECT_EQ(newest_event()["data"]["invoice"]["paid"], "120");
  EXPECT_EQ(shown("r")["overpaid"], "60");
}

TEST_F(ShopFileTest, a_refunded_invoice_is_not_read_again_for_each_payment_of_a_transfer) {
  add_invoice("r");
  add({payment(till_, 1, 0, 100, "r")});
  ASSERT_TRUE(file_->add_refunds(till_, {{0, 0, refund_memo("r"), "1", Amount(30)}}, 1));
  file_.reset();
  // They exceed SQLite's cache.
  ASSERT_TRUE(sqlite::Database::open(directory_ / "w.shop").value()->run(R"(
    WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 100)
    INSERT INTO payments(id, account, sender, sequence_number, amount, memo, received_at, invoice)
    SELECT n, '3', '9', n, '5', hex(zeroblob(25000)), 0, 'r' FROM numbers)"));
  open();
  const auto cost_of = [&](std::uint8_t count) {
    client::Arrival many = payment(till_, 1, count, 1, "r");
    for (std::uint8_t index = 1; index < count; ++index) {
      many.payments.push_back(many.payments.front());
      many.ids.push_back({many.credit.sender, many.credit.sequence_number, index});
    }
    const std::uint64_t before = bytes_read();
    add({many});
    return bytes_read() - before;
  };
  const std::uint64_t single = cost_of(1);
  EXPECT_GT(single, 10'000'000U);
  EXPECT_LT(cost_of(40), 2 * single);
}

TEST_F(ShopFileTest, late_payments_count_but_settle_only_when_accepted) {
  add_invoice("expires", unix_seconds(now_));
  add_invoice("cancelled");
  EXPECT_EQ(file_->accept("cancelled", now_).error().kind, ErrorKind::refused);
  ASSERT_TRUE(file_->expire(now_ - std::chrono::seconds(1), now_));
  EXPECT_EQ(file_->invoice("expires")->status, InvoiceStatus::open);
  ASSERT_TRUE(file_->expire(now_, now_));
  EXPECT_EQ(newest_event()["type"], "invoice.expired");
  ASSERT_TRUE(file_->cancel("cancelled"));
  add({payment(till_, 0, 1, 100, "cancelled"), payment(till_, 0, 2, 130, "expires")});
  EXPECT_EQ(newest_event()["data"]["payments"][0]["invoice"]["settled_now"], false);
  EXPECT_THAT(
      json_of(file_->invoice("expires").value(), {}).dump(),
      HasSubstr(R"("settled":false,"status":"expired","due":"0","overpaid":"30","refunded":"0","paid_late":true)"));
  EXPECT_EQ(file_->invoice("cancelled")->status, InvoiceStatus::cancelled);
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(file_->accept("expires", now_)->settled());
  EXPECT_EQ(ids(0).size(), 5U);
  EXPECT_EQ(newest_event()["type"], "invoice.settled");
  EXPECT_EQ(newest_event("payment.accepted")["data"]["payments"][0]["invoice"]["settled_now"], true);
  EXPECT_EQ(file_->cancel("expires").error().kind, ErrorKind::refused);
  EXPECT_TRUE(file_->invoice("expires")->settled());
}

TEST_F(ShopFileTest, a_payment_that_is_found_after_the_deadline_is_late_only_if_its_payer_states_that) {
  const std::int64_t deadline = unix_seconds(now_) - 10;
  std::uint64_t number = 0;
  const auto pay = [&](const char* reference, std::uint64_t amount, std::int64_t delay) {
    client::Arrival arrival = payment(till_, 1, number++, amount, reference);
    arrival.stated_at = static_cast<std::uint64_t>(deadline + delay);
    add({arrival});
  };
  for (const char* reference : {"late", "parts", "both"}) add_invoice(reference, deadline);
  add_invoice("fast clock", deadline + 11);
  pay("late", 100, 0);
  pay("parts", 60, 5);
  pay("parts", 40, -5);
  pay("both", 100, 5);
  pay("both", 100, -1);
  pay("fast clock", 100, 3600);
  pay("lost", 100, 0);
  ASSERT_TRUE(file_->add_invoice({.reference = "lost", .account = till_, .amount = Amount(100), .expires_at = deadline},
                                 true, now_));
  ASSERT_TRUE(file_->expire(now_, now_));
  for (const char* reference : {"late", "parts", "lost"})
    EXPECT_TRUE(shown(reference)["status"] == "expired" && shown(reference)["paid_late"] == true) << reference;
  for (const char* reference : {"both", "fast clock"}) EXPECT_EQ(shown(reference)["status"], "settled") << reference;
}

TEST_F(ShopFileTest, an_unmatched_payment_is_listed_with_a_similar_invoice_and_assigned_once) {
  add({payment(till_, 0, 0, 100, "order 8")});
  add_invoice("order 7");
  add_invoice("order 8");
  EXPECT_EQ(file_->invoice("order 8")->paid, 0) << "earlier payments count only on request";
  add({payment(Uid::genesis(4), 0, 1, 100, "order 7"), payment(till_, 0, 1, 100, "Order\u00a07 ")});
  const auto unmatched = file_->unmatched({}).value();
  ASSERT_EQ(unmatched.size(), 3U);
  EXPECT_EQ(file_->similar_invoice(unmatched[0]).value(), "order 7");
  EXPECT_EQ(file_->assign("order 7", unmatched[1].id, now_).error().kind, ErrorKind::refused) << "another account's";
  EXPECT_EQ(file_->assign("order 7", "none", now_).error().kind, ErrorKind::not_found);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(file_->assign("order 7", unmatched[0].id, now_)->paid, 100);
  EXPECT_EQ(file_->assign("order 8", unmatched[0].id, now_).error().kind, ErrorKind::refused);
  const Json assigned = newest_event("payment.assigned");
  EXPECT_EQ(assigned["id"], 1'700'000'000'000'000) << "a restored file could not know that it lacks this event";
  EXPECT_EQ(assigned["data"]["payments"][0]["invoice"]["settled_now"], true);
  EXPECT_EQ(file_->counts()->unmatched_payments, 2U);
}

TEST_F(ShopFileTest, an_assignment_sends_back_no_payment_that_the_invoice_has_counted) {
  const ExcessMinimum any_excess = [](const IncomingPayment&) { return Amount(1); };
  add({payment(till_, 0, 0, 100, "top-up")});
  add_invoice("order 7");
  ASSERT_TRUE(file_->add({payment(till_, 1, 0, 100, "order 7")}, "s", now_, {}, {}, any_excess));
  const Invoice invoice = file_->assign("order 7", file_->unmatched({}).value().at(0).id, now_).value();
  EXPECT_TRUE(invoice.excess.owed.empty());
  EXPECT_EQ(invoice.excess.overpaid, 100);
}

TEST_F(ShopFileTest, a_payer_is_known_by_its_earliest_payment_although_that_was_assigned_last) {
  add_invoice("order 7");
  add({payment(till_, 1, 9, 60, "typo"), payment(till_, 1, 10, 40, "order 7")});
  const Invoice invoice = file_->assign("order 7", file_->unmatched({}).value().at(0).id, now_).value();
  EXPECT_EQ(file_->payers_of(invoice).value().at(0).sequence_number, "9");
}

TEST_F(ShopFileTest, a_payment_whose_excess_has_gone_back_pays_no_other_invoice_after_a_restore) {
  const std::string id = till_.text() + ":1:0:0";
  ASSERT_TRUE(file_->add_refunds(till_, {{0, 0, excess_memo(id), "1", Amount(50)}}, 1));
  add({payment(till_, 1, 0, 150, "lost")});
  for (const char* reference : {"other", "lost"}) add_invoice(reference);
  EXPECT_THAT(file_->assign("other", id, now_).error().message, HasSubstr("its excess has gone back"));
  EXPECT_TRUE(file_->assign("lost", id, now_).value().settled());
}

TEST_F(ShopFileTest, an_assignment_that_settles_only_after_a_restore_is_no_duplicate) {
  add_invoice("r");
  add({payment(till_, 1, 0, 40, "typo")});
  std::filesystem::copy_file(directory_ / "w.shop", directory_ / "backup");
  ASSERT_TRUE(file_->assign("r", "3:1:0:0", now_));
  const Json assigned = newest_event().at("key");
  add({payment(till_, 1, 1, 60, "r")});
  const Json received = newest_event("payment.received").at("key");

  file_ = ShopFile::open(directory_ / "backup", {}).value();
  add({payment(till_, 1, 1, 60, "r")});
  EXPECT_EQ(newest_event().at("key"), received) << "the same money, although it settles nothing now";
  EXPECT_TRUE(file_->assign("r", "3:1:0:0", now_).value().settled());
  EXPECT_NE(newest_event("payment.assigned").at("key"), assigned);
}

TEST_F(ShopFileTest, a_settlement_has_one_key_whichever_payment_causes_it) {
  add_invoice("r");
  add_invoice("s");
  std::filesystem::copy_file(directory_ / "w.shop", directory_ / "backup");
  add({payment(till_, 1, 0, 40, "r"), payment(till_, 2, 0, 60, "r")});
  const Json settled = newest_event();
  EXPECT_EQ(settled["type"], "invoice.settled");
  EXPECT_EQ(settled["id"], 3);
  EXPECT_EQ(settled["data"]["invoice"]["reference"], "r");
  EXPECT_TRUE(settled["data"]["payments"].empty());
  add({payment(till_, 1, 1, 40, "r")});
  EXPECT_EQ(ids(0).size(), 4U);

  file_ = ShopFile::open(directory_ / "backup", {}).value();
  add({payment(till_, 2, 0, 60, "r"), payment(till_, 1, 0, 40, "r")});
  EXPECT_EQ(newest_event()["key"], settled["key"]);
  add({payment(till_, 1, 2, 100, "s")});
  EXPECT_NE(newest_event("invoice.settled")["key"], settled["key"]);
}

TEST_F(ShopFileTest, held_transfers_survive_a_restart_and_count_in_order_once_their_account_is_cleared) {
  add_invoice("a", unix_seconds(now_));
  const Clearances unverified{{till_, Clearance::unverified}};
  ASSERT_TRUE(file_->add({payment(till_, 0, 1, 100, "a"), payment(Uid::genesis(4), 0, 1, 5)}, "s", now_, unverified));
  ASSERT_TRUE(file_->expire(now_, now_));
  EXPECT_EQ(newest_event()["data"]["account"], "4");
  open();
  EXPECT_EQ(file_->counts()->held_transfers, 1U);
  ASSERT_TRUE(file_->add({payment(till_, 0, 2, 100, "a"), payment(till_, 0, 1, 100, "a")}, "s", now_,
                         {{till_, Clearance::cleared}}));
  EXPECT_THAT(ids(0), ElementsAre(1, 2, 3, 4));
  EXPECT_THAT(file_->events(1, 1).value()[0].json, HasSubstr(R"("id":"3:0:1:0")"));
  EXPECT_THAT(file_->events(1, 1).value()[0].json, HasSubstr(R"("settled_now":true)"));
  EXPECT_TRUE(file_->held_accounts().value().empty());
}

TEST_F(ShopFileTest, invoices_are_listed_newest_first_in_pages) {
  for (const char* reference : {"a", "b", "c"}) add_invoice(reference);
  ASSERT_TRUE(file_->cancel("b"));
  const auto first = file_->invoices(InvoiceStatus::open, {.limit = 1}).value();
  EXPECT_THAT(first, ElementsAre(::testing::Field(&Invoice::reference, "c")));
  EXPECT_THAT(file_->invoices(InvoiceStatus::open, {.below = first[0].number}).value(),
              ElementsAre(::testing::Field(&Invoice::reference, "a")));
  EXPECT_EQ(file_->invoices(std::nullopt, {}).value().size(), 3U);
}

TEST_F(ShopFileTest, a_plain_copy_of_the_open_file_is_complete) {
  add_invoice("a");
  std::filesystem::copy_file(directory_ / "w.shop", directory_ / "copy");
  EXPECT_TRUE(ShopFile::open(directory_ / "copy", {}).value()->invoice("a"));
}

TEST_F(ShopFileTest, a_file_of_format_1_is_migrated) {
  file_.reset();
  ASSERT_TRUE(files::write_file(directory_ / "w.shop", {}, 0600));
  ASSERT_TRUE(sqlite::Database::open(directory_ / "w.shop").value()->run(R"(
    PRAGMA journal_mode = WAL; PRAGMA application_id = 1514489427; PRAGMA user_version = 1;
    CREATE TABLE settings(name TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE events(id INTEGER PRIMARY KEY AUTOINCREMENT, account TEXT NOT NULL, sender TEXT NOT NULL,
      number INTEGER NOT NULL, json TEXT NOT NULL, delivered INTEGER NOT NULL DEFAULT 0, UNIQUE(account, sender, number));
    CREATE INDEX undelivered ON events(account, id) WHERE delivered = 0;
    CREATE TABLE invoices(reference TEXT PRIMARY KEY, account TEXT NOT NULL, amount TEXT NOT NULL,
      paid TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE spent(reference TEXT PRIMARY KEY, token TEXT NOT NULL, day INTEGER NOT NULL,
      amount TEXT NOT NULL) WITHOUT ROWID;
    CREATE INDEX spent_in_a_day ON spent(token, day);
    INSERT INTO settings VALUES('mark', 'abc'), ('arrivals', 'here');
    INSERT INTO invoices VALUES('a', '3', '100', '100'), ('b', '3', '100', '0');
    INSERT INTO spent VALUES('shop/k', 'shop', 1, '60');
    INSERT INTO events VALUES
      (1, '3', '5', 0, '{"timestamp":"2023-11-14T22:13:20Z","data":{"payments":[{"amount":"100","memo":"a","invoice":{"reference":"a"}}]}}', 1),
      (2, '3', '6', 0, '{"timestamp":"2023-11-14T22:13:20Z","data":{"payments":[{"amount":"100","memo":"B"}]}}', 0))"));
  open();
  open();
  EXPECT_EQ(file_->arrivals_state().value(), "here");
  EXPECT_TRUE(file_->invoice("a")->settled());
  EXPECT_THAT(file_->payers_of(file_->invoice("a").value()).value(),
              ElementsAre(::testing::Field(&IncomingPayment::sender, "5")));
  const IncomingPayment stray = file_->unmatched({}).value().at(0);
  EXPECT_EQ(stray.id, "3:6:0:0");
  EXPECT_EQ(stray.received_at, unix_seconds(now_));
  EXPECT_EQ(file_->similar_invoice(stray).value(), "b");
  EXPECT_EQ(file_->first_pending("3").value()->event.key, "evt_abc_2");
  EXPECT_FALSE(file_->reserve("/l", "shop", 1, Amount(41), Amount(100)).value());
  add({payment(till_, 5, 0, 100, "a"), payment(till_, 5, 1, 100, "b")});
  EXPECT_THAT(ids(0), ElementsAre(1, 2, 3, 4));
  EXPECT_TRUE(file_->invoice("b")->settled());
}

TEST_F(ShopFileTest, a_file_of_format_2_keeps_its_surplus_and_loses_no_refund) {
  for (const char* reference : {"twice", "again", "open", "meanwhile"}) add_invoice(reference);
  add({payment(till_, 1, 0, 100, "twice"), payment(till_, 1, 1, 100, "twice"), payment(till_, 1, 2, 40, "again"),
       payment(till_, 1, 3, 40, "open"), payment(till_, 2, 0, 40, "meanwhile")});
  ASSERT_TRUE(file_->add_refunds(till_,
                                 {{0, 0, refund_memo("again"), "1", Amount(40)},
                                  {1, 0, refund_memo("open"), "1", Amount(40)},
                                  {2, 0, refund_memo("meanwhile"), "2", Amount(40)}},
                                 3));
  ASSERT_TRUE(file_->raise_refund_watermarks(file_->refund_positions().value()));
  add({payment(till_, 1, 4, 100, "again")});  // format 2 made refunded money due again
  make_format_3();
  ASSERT_TRUE(sqlite::Database::open(directory_ / "w.shop").value()->run(R"(
    DROP INDEX invoices_owing_excess; DROP INDEX invoices_paid_in_part;
    ALTER TABLE payments DROP excess_sent; ALTER TABLE payments DROP excess_min; ALTER TABLE payments DROP unwanted;
    ALTER TABLE refunds DROP made_at;
    ALTER TABLE invoices DROP owes_excess; ALTER TABLE invoices DROP refunds_from; PRAGMA user_version = 2)"));
  open();
  open();
  const auto pay_again = [&](std::uint64_t number) {
    return file_->add({payment(till_, 1, number, 100, "twice")}, "s", now_, {}, {},
                      [](const IncomingPayment&) { return Amount(5); });
  };
  ASSERT_TRUE(pay_again(5));                      // as after the restore of an old backup
  add({payment(till_, 2, 1, 100, "meanwhile")});  // while the shop was stopped for its upgrade
  finish_read();
  EXPECT_EQ(shown("meanwhile")["status"], "settled");
  EXPECT_EQ(shown("meanwhile")["overpaid"], "0");
  EXPECT_EQ(shown("twice")["overpaid"], "200") << "its back end may have returned it by other means";
  EXPECT_TRUE(file_->invoices_owing_excess().value().empty());
  ASSERT_TRUE(pay_again(6));
  EXPECT_THAT(file_->invoices_owing_excess().value(), ElementsAre("twice"));
  EXPECT_EQ(shown("again")["status"], "settled");
  EXPECT_EQ(shown("again")["overpaid"], "0");
  EXPECT_EQ(shown("open")["status"], "cancelled");
}

TEST_F(ShopFileTest, a_token_spends_no_more_than_it_may_in_a_day) {
  const auto reserve = [&](const std::string& key, std::int64_t day, std::uint64_t amount) {
    return file_->reserve(key, "shop", day, Amount(amount), Amount(100)).value();
  };
  EXPECT_TRUE(reserve("a", 1, 60));
  EXPECT_FALSE(reserve("a", 1, 101));  // it was not signed, and is asked for again with another amount
  EXPECT_TRUE(reserve("a", 1, 60));
  EXPECT_FALSE(reserve("b", 1, 41));
  EXPECT_TRUE(reserve("b", 1, 40));
  EXPECT_TRUE(reserve("c", 2, 100));
  ASSERT_TRUE(file_->release("a"));
  EXPECT_TRUE(reserve("d", 1, 60));
}

TEST_F(ShopFileTest, is_open_in_one_shop_at_a_time_under_any_name) {
  std::filesystem::create_symlink("w.shop", directory_ / "link");
  for (const char* name : {"w.shop", "link"}) {
    const auto second = ShopFile::open(directory_ / name, {});
    ASSERT_FALSE(second) << name;
    EXPECT_EQ(second.error().kind, ErrorKind::refused);
  }
  file_.reset();
  EXPECT_TRUE(ShopFile::open(directory_ / "link", {}));
}

TEST_F(ShopFileTest, another_file_is_refused) {
  ASSERT_TRUE(files::write_file(directory_ / "text", as_bytes("no database at all, but a text of some length"), 0600));
  EXPECT_FALSE(ShopFile::open(directory_ / "text", {}));
  ASSERT_TRUE(sqlite::Database::open(directory_ / "w.shop").value()->run("PRAGMA user_version = 9"));
  EXPECT_EQ(ShopFile::open(directory_ / "w.shop", {}).error().kind, ErrorKind::invalid_input);
}

TEST_F(ShopFileTest, a_refund_counts_only_against_payments_that_may_have_preceded_it) {
  add({payment(till_, 1, 0, 100, "r")});  // its invoice is lost
  ASSERT_TRUE(file_->add_refunds(till_, {{0, 0, refund_memo("r"), "1", Amount(100)}}, 1));
  ASSERT_TRUE(file_->raise_refund_watermarks(file_->refund_positions().value()));
  const IncomingPayment refunded = file_->unmatched({}).value().at(0);
  EXPECT_THAT(file_->check_returnable(refunded).error().message, HasSubstr("may be refunded"));
  add_invoice("r");
  EXPECT_EQ(shown("r")["due"], "100");

  add({payment(till_, 1, 1, 130, "r")});
  EXPECT_EQ(shown("r")["status"], "settled");
  EXPECT_EQ(shown("r")["overpaid"], "30");
  ASSERT_TRUE(file_->add_refunds(till_, {{1, 0, refund_memo("r"), "1", Amount(30)}}, 2));
  EXPECT_EQ(shown("r")["overpaid"], "0");
  EXPECT_TRUE(file_->assign("r", refunded.id, now_).value().net() == 100);
}

TEST_F(ShopFileTest, a_refund_cancels_an_invoice_that_is_still_open_once_all_payments_are_read) {
  const std::string long_reference(60, 'r');
  const std::vector<std::string> cancelled{"parts", "excess", "whole", long_reference};
  for (const std::string& reference : cancelled) add_invoice(reference);
  for (const char* reference : {"kept", "unrefunded"}) add_invoice(reference);
  ASSERT_TRUE(file_->add_refunds(till_,
                                 {{0, 0, refund_memo("parts"), "1", Amount(10)},
                                  {1, 0, refund_memo("excess"), "1", Amount(910)},
                                  {2, 0, refund_memo("whole"), "1", Amount(100)},
                                  {3, 0, refund_memo(long_reference), "1", Amount(5)},
                                  {4, 0, refund_memo("kept"), "1", Amount(30)}},
                                 5));
  add({payment(till_, 1, 0, 60, "parts"), payment(till_, 1, 1, 40, "parts"), payment(till_, 1, 2, 1000, "excess"),
       payment(till_, 1, 3, 100, "whole"), payment(till_, 1, 4, 5, long_reference), payment(till_, 1, 5, 30, "kept"),
       payment(till_, 1, 6, 30, "unrefunded")});
  ASSERT_TRUE(file_->finish_reading());
  EXPECT_EQ(shown("kept")["status"], "open") << "a payment from before the refund may be unread";
  EXPECT_TRUE(shown("kept")["link"].is_null());
  add({payment(till_, 1, 7, 100, "kept")});
  finish_read();
  for (const std::string& reference : cancelled) EXPECT_EQ(shown(reference)["status"], "cancelled") << reference;
  EXPECT_EQ(shown("kept")["status"], "settled");
  EXPECT_EQ(shown("unrefunded")["due"], "70");
  EXPECT_TRUE(file_->accept("parts", now_).value().settled());
}

TEST_F(ShopFileTest, a_refunded_payment_whose_assignment_is_lost_is_not_used_again) {
  add({payment(till_, 1, 0, 100, "typo"), payment(till_, 1, 1, 100, "other")});
  const std::string refunded = till_.text() + ":1:0:0", reference(60, 'r');
  ASSERT_TRUE(file_->add_refunds(till_, {{0, 0, refund_memo(reference), "9", Amount(100)}}, 1));  // not the payer
  add_invoice("new");
  add_invoice(reference);
  EXPECT_FALSE(file_->check_returnable(file_->payment(refunded).value()));
  EXPECT_FALSE(file_->assign("new", refunded, now_));
  add_invoice("typo");
  EXPECT_FALSE(file_->add_invoice(file_->invoice("typo").value(), true, now_));
  EXPECT_TRUE(file_->assign(reference, refunded, now_).value().net() == 0);
  EXPECT_TRUE(file_->assign("new", till_.text() + ":1:1:0", now_).value().settled());
}

TEST_F(ShopFileTest, a_refund_that_is_accounted_for_blocks_only_its_own_payment) {
  add({payment(till_, 1, 0, 100, "p"), payment(till_, 1, 1, 30, "q"), payment(till_, 1, 2, 100, "kept")});
  ASSERT_TRUE(file_->add_refunds(till_,
                                 {{0, 0, refund_memo("p"), "1", Amount(100)},
                                  {1, 0, refund_memo("q"), "1", Amount(30)},
                                  {2, 0, refund_memo("shipping"), "1", Amount(5)}},
                                 3));
  add_invoice("q");
  EXPECT_FALSE(file_->assign("q", till_.text() + ":1:0:0", now_));
  const IncomingPayment kept = file_->payment(till_.text() + ":1:2:0").value();
  EXPECT_THAT(file_->check_returnable(kept).error().message, HasSubstr("as 'Refund: shipping':"));
  ASSERT_TRUE(file_->mark_unrelated("Refund: shipping"));
  EXPECT_TRUE(file_->check_returnable(kept));
}

TEST_F(ShopFileTest, a_restored_invoice_loses_a_payment_that_was_returned) {
  add_invoice("r");
  add({payment(till_, 1, 0, 100, "r")});
  ASSERT_TRUE(file_->add_refunds(till_, {{0, 0, return_memo(till_.text() + ":1:0:0"), "1", Amount(100)}}, 1));
  EXPECT_TRUE(file_->invoice("r").value().net() == 0);
}

TEST_F(ShopFileTest, a_returned_payment_settles_nothing_even_if_it_is_read_after_its_return) {
  add({payment(till_, 1, 0, 100, "r")});
  const std::string first = till_.text() + ":1:0:0", second = till_.text() + ":1:1:0";
  add_invoice("r");
  ASSERT_TRUE(file_->set_returning(first, true));
  EXPECT_THAT(file_->assign("r", first, now_).error().message, HasSubstr("returned"));
  EXPECT_EQ(file_->unmatched({}).value().size(), 1U) << "listed until the ledger has the return";
  ASSERT_TRUE(file_->add_refunds(
      till_, {{0, 0, return_memo(first), "1", Amount(100)}, {1, 0, return_memo(second), "1", Amount(100)}}, 2));
  add({payment(till_, 1, 1, 100, "r")});
  EXPECT_TRUE(file_->add_invoice(file_->invoice("r").value(), true, now_).value().paid == 0);
  EXPECT_EQ(file_->counts().value().unmatched_payments, 0U);
  EXPECT_FALSE(file_->check_returnable(file_->payment(second).value()));
}

}  // namespace
}  // namespace zef::shop
