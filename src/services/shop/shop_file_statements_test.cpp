#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shop/testing/shop_file_fixture.h"

namespace zef::shop {
namespace {

using protocol::Amount;
using protocol::Uid;
using std::chrono::seconds;
using ::testing::ElementsAre;

class StatementTest : public ShopFileTest {
 protected:
  static client::Arrival deposit(const Uid& account, std::uint64_t number, protocol::Customer customer,
                                 std::string_view memo = {}) {
    client::Arrival arrival = payment(account, 1, number, 100);
    arrival.payments = {protocol::payment_to({account, customer}, Amount(100), memo).value()};
    arrival.stated_at = 1000;
    return arrival;
  }
  [[nodiscard]] Debits withdrawal(std::uint64_t number, std::uint64_t amount, WallTime time) const {
    return {{.time = microseconds_of(time),
             .id = protocol::PaymentId{till_, protocol::SequenceNumber(number)}.text(),
             .direction = Direction::out,
             .account = till_.text(),
             .other = "9",
             .customer = 42,
             .amount = Amount(amount),
             .fee = Amount(1)}};
  }
  void open_empty(const Uid& account) { ASSERT_TRUE(file_->open_statements({{.account = account}}, now_)); }
  // "id balance", newest first.
  std::vector<std::string> listed(const TransactionFilter& filter = {}, Paging page = {}) {
    std::vector<std::string> lines;
    for (const Transaction& it : file_->transactions(filter, page).value())
      lines.push_back(it.id + " " + codec::to_decimal(it.balance.value()));
    return lines;
  }
};

TEST_F(StatementTest, a_deposit_carries_its_customer_and_neither_pays_an_invoice_nor_is_unmatched) {
  open_empty(till_);
  add_invoice("r");
  for (int i = 0; i < 2; ++i) add({deposit(till_, 0, 42, "r")});
  EXPECT_EQ(newest_event()["data"]["payments"].dump(),
            R"([{"id":"3:1:0:0","amount":"100","memo":"r","payment_id":"pay_1_0_0","customer":"42"}])");
  EXPECT_TRUE(file_->invoice("r").value().paid == 0);
  EXPECT_TRUE(file_->unmatched({}).value().empty());
  EXPECT_EQ(file_->assign("r", "pay_1_0_0", now_).error().kind, ErrorKind::not_found);
  EXPECT_THAT(listed(), ElementsAre("pay_1_0_0 100"));
}

TEST_F(StatementTest, filters_and_cursors_select_from_one_order) {
  const Uid other = Uid::genesis(4);
  for (const Uid& account : {till_, other}) open_empty(account);
  add({deposit(till_, 0, 42), deposit(other, 1, 42), deposit(till_, 2, 43), payment(till_, 1, 3, 100)});
  const WallTime later = now_ + seconds(1);
  EXPECT_EQ(file_->add_operations(till_, 0, {withdrawal(0, 49, later)}, 0, later).value(), 1U);
  EXPECT_THAT(listed({.account = till_}),
              ElementsAre("pay_3_0_0 250", "pay_1_3_0 300", "pay_1_2_0 200", "pay_1_0_0 100"));
  EXPECT_THAT(listed({.customer = 42}), ElementsAre("pay_1_1_0 100", "pay_1_0_0 100"));
  EXPECT_THAT(listed({.account = other, .customer = 42}), ElementsAre("pay_1_1_0 100"));
  EXPECT_THAT(listed({.range = {.from = microseconds_of(later)}}), ElementsAre("pay_3_0_0 250"));
  EXPECT_EQ(listed({.range = {.to = microseconds_of(later)}}).size(), 4U);
  const Microseconds cursor = file_->transactions({}, {.limit = 3}).value().back().time;
  EXPECT_THAT(listed({}, {.below = cursor}), ElementsAre("pay_1_1_0 100", "pay_1_0_0 100"));
  EXPECT_FALSE(file_->transaction("pay_3_0_0", Direction::in).value());
  EXPECT_EQ(file_->transaction("pay_3_0_0", Direction::out).value().value().amount, Amount(49));
}

TEST_F(StatementTest, an_operation_waits_for_its_funds_and_is_one_event_that_credits_nothing) {
  open_empty(till_);
  const std::vector<Debits> operations{{}, withdrawal(1, 99, now_), withdrawal(2, 9, now_)};
  EXPECT_EQ(file_->add_operations(till_, 0, operations, 0, now_).value(), 1U);
  ASSERT_TRUE(file_->add({deposit(till_, 0, 42)}, "s", now_ + seconds(5)));
  for (int i = 0; i < 2; ++i) EXPECT_EQ(file_->add_operations(till_, 0, operations, 0, now_).value(), 2U);
  EXPECT_THAT(listed(), ElementsAre("pay_3_1_0 0", "pay_1_0_0 100")) << "although the clock was set back";
  EXPECT_EQ(ids(0).size(), 2U);
  const codec::Json event = newest_event("payment.sent");
  EXPECT_EQ(event["data"]["transaction"]["amount"], "-99");
  EXPECT_TRUE(event["data"]["payments"].empty() && !event["data"].contains("amount"));

  file_->set_reward_accounts({till_.text()});  // whose income is in no list
  EXPECT_EQ(file_->add_operations(till_, 0, operations, 3, now_).value(), 3U);
  EXPECT_EQ(file_->transaction("pay_3_2_0", Direction::out).value().value().balance.has_value(), false);
}

TEST_F(StatementTest, a_clock_that_was_ahead_misdates_only_what_it_saw) {
  open_empty(till_);
  const std::chrono::days day(1);
  ASSERT_TRUE(file_->add({deposit(till_, 0, 42)}, "s", now_ + 30 * day));
  add({deposit(till_, 1, 42), deposit(till_, 2, 42)});
  const auto day_from = [&](WallTime start) { return TimeRange{microseconds_of(start), microseconds_of(start + day)}; };
  EXPECT_THAT(listed(), ElementsAre("pay_1_2_0 300", "pay_1_1_0 200", "pay_1_0_0 100"));
  EXPECT_THAT(listed({.range = day_from(now_)}), ElementsAre("pay_1_2_0 300", "pay_1_1_0 200"));
  EXPECT_THAT(listed({.range = day_from(now_ + 30 * day)}), ElementsAre("pay_1_0_0 100"));
  const Transaction newest = file_->transactions({}, {}).value().front();
  EXPECT_EQ(json_of(newest)["time"], "2023-11-14T22:13:20Z");
  EXPECT_THAT(listed({.range = day_from(now_)}, {.below = newest.time}), ElementsAre("pay_1_1_0 200"));
}

TEST_F(StatementTest, a_held_deposit_keeps_its_id_and_is_listed_only_once_it_counts) {
  open_empty(till_);
  client::Arrival held = deposit(till_, 0, 42);
  held.ids.front().index = 4;
  ASSERT_TRUE(file_->add({held}, "s", now_, {{till_, Clearance::lost}}));
  EXPECT_TRUE(listed().empty());
  open();
  ASSERT_TRUE(file_->add({}, "s", now_, {{till_, Clearance::cleared}}));
  EXPECT_EQ(file_->transaction("pay_1_0_4", Direction::in).value().value().stated_at, 1000U);
}

TEST_F(StatementTest, the_history_of_an_account_that_is_found_later_changes_no_past_day) {
  ASSERT_TRUE(file_->begin_statements({}));
  ASSERT_TRUE(file_->begin_statements({{till_.text(), 0}}));
  ASSERT_TRUE(file_->open_statements({{.account = till_, .credits = {{deposit(till_, 0, 42), 5}}}}, now_));
  EXPECT_THAT(listed({.range = {.from = microseconds_of(now_)}}), ElementsAre("pay_1_0_0 100"));
}

TEST_F(StatementTest, a_file_of_format_3_gets_its_whole_history_with_the_times_that_it_saw) {
  const client::Arrival before_the_shop = payment(till_, 1, 0, 10), seen = payment(till_, 1, 1, 100);
  add({seen}, "here");
  make_format_3();
  open();
  open();
  EXPECT_EQ(file_->arrivals_state().value(), "here");
  const WallTime upgrade = now_ + seconds(100);
  ASSERT_TRUE(file_->add({deposit(till_, 2, 42)}, "s", upgrade));
  EXPECT_TRUE(listed().empty()) << "its balance is not known yet";

  ASSERT_TRUE(file_->begin_statements({{till_.text(), 1}}));
  const Microseconds stated = microseconds_of(now_ - seconds(50));
  const std::vector<Debits> operations{withdrawal(0, 1049, now_ - seconds(10)), withdrawal(1, 9, upgrade)};
  const AccountHistory history{
      till_, 1000, {{seen, stated}, {before_the_shop, stated}, {deposit(till_, 2, 42), stated}}, operations};
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(file_->open_statements({history}, upgrade));
  EXPECT_EQ(file_->add_operations(till_, 0, operations, 0, upgrade).value(), 2U);
  EXPECT_THAT(listed(),
              ElementsAre("pay_3_1_0 150", "pay_1_2_0 160", "pay_3_0_0 60", "pay_1_1_0 1110", "pay_1_0_0 1010"));
  EXPECT_EQ(file_->transaction("pay_1_1_0", Direction::in).value().value().time, microseconds_of(now_));
  EXPECT_EQ(file_->payment("pay_1_1_0").value().id, "3:1:1:0");
  EXPECT_EQ(ids(0).size(), 3U) << "two payments, and the operation since the upgrade";
}

TEST_F(StatementTest, what_an_earlier_release_has_recorded_as_unmatched_is_not_also_a_deposit) {
  add({payment(till_, 1, 0, 100)}, "here");
  make_format_3();
  open();
  ASSERT_TRUE(file_->begin_statements({{till_.text(), 0}}));
  ASSERT_TRUE(file_->open_statements({{.account = till_, .credits = {{deposit(till_, 0, 42), 5}}}}, now_));
  EXPECT_EQ(file_->payment("pay_1_0_0").value().invoice, "");
  EXPECT_EQ(file_->transaction("pay_1_0_0", Direction::in).value().value().customer, std::nullopt);
}

TEST_F(StatementTest, invoices_are_selected_by_their_creation) {
  for (const int second : {0, 1, 2})
    ASSERT_TRUE(file_->add_invoice({.reference = std::to_string(second), .account = till_, .amount = Amount(1)}, false,
                                   now_ + seconds(second)));
  const Microseconds middle = microseconds_of(now_ + seconds(1));
  const auto named = [](const char* reference) { return ::testing::Field(&Invoice::reference, reference); };
  EXPECT_THAT(file_->invoices(std::nullopt, {}, {.from = middle}).value(), ElementsAre(named("2"), named("1")));
  EXPECT_THAT(file_->invoices(std::nullopt, {}, {.to = middle}).value(), ElementsAre(named("0")));
  EXPECT_THAT(file_->invoices(InvoiceStatus::open, {}, {middle, middle + 1}).value(), ElementsAre(named("1")));
}

TEST_F(StatementTest, the_accounts_of_recent_deposits_and_open_invoices_are_likely_recipients) {
  add_invoice("r");
  ASSERT_TRUE(file_->add({deposit(Uid::genesis(7), 0, 42), payment(Uid::genesis(8), 1, 1, 5)}, "s", now_ + seconds(1)));
  EXPECT_THAT(file_->likely_recipients().value(), ElementsAre(Uid::genesis(7), till_));
}

}  // namespace
}  // namespace zef::shop
