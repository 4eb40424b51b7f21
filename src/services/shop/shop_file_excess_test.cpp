// What the state file records of excess. The tests play the ledger and ExcessReturns.
#include <gmock/gmock.h>

#include <algorithm>
#include <numeric>

#include "shop/testing/shop_file_fixture.h"

namespace zef::shop {
namespace {

using protocol::Amount;

class ShopFileExcess : public ShopFileTest {
 protected:
  void receive(std::uint64_t sender, std::uint64_t amount) {
    ASSERT_TRUE(file_->add({payment(till_, sender, 0, amount, "r")}, "s", now_, {}, {},
                           [](const IncomingPayment&) { return Amount(5); }));
  }
  void index_ledger() { ASSERT_TRUE(file_->add_refunds(till_, ledger_, ledger_.size())); }
  // Puts the next transfer on the ledger only, as if the shop were killed before it has indexed it.
  bool send_next() {
    index_ledger();
    if (file_->invoices_owing_excess().value().empty()) return false;
    const auto owed = file_->next_excess("r").value();
    if (owed) ledger_.push_back({ledger_.size(), 0, excess_memo(owed->payment), "", owed->amount});
    return owed.has_value();
  }
  void copy(const char* from, const char* to) {
    std::filesystem::copy_file(directory_ / from, directory_ / to, std::filesystem::copy_options::overwrite_existing);
  }
  void restore(const char* backup) {
    file_.reset();
    copy(backup, "w.shop");
    open();
  }
  std::string totals() {
    const codec::Json json = shown("r");
    std::string text = json["status"];
    for (const char* key : {"paid", "refunded", "overpaid"}) text += " " + json[key].get<std::string>();
    return text;
  }

  std::vector<Refund> ledger_;
};

TEST_F(ShopFileExcess, is_refunded_and_queued_by_the_transaction_that_counts_it) {
  add_invoice("r");
  receive(1, 100);
  receive(2, 100);
  open();
  EXPECT_EQ(totals(), "settled 200 100 0");
  EXPECT_EQ(file_->next_excess("r").value(), (OwedExcess{"3:2:0:0", Amount(100)}));
  EXPECT_TRUE(send_next());
  EXPECT_FALSE(send_next());
  EXPECT_EQ(totals(), "settled 200 100 0");
  EXPECT_EQ(file_->payers_of(file_->invoice("r").value()).value().size(), 1U) << "a refund needs no recipient";
}

TEST_F(ShopFileExcess, moves_to_overpaid_if_it_cannot_be_sent) {
  add_invoice("r");
  receive(1, 130);
  ASSERT_TRUE(file_->keep_excess("3:1:0:0"));
  EXPECT_EQ(totals(), "settled 130 0 30");
  EXPECT_FALSE(send_next());
  EXPECT_TRUE(file_->invoices_owing_excess().value().empty());
}

TEST_F(ShopFileExcess, goes_back_once_whichever_backup_is_restored_at_whichever_step) {
  add_invoice("r");
  const std::vector<std::uint64_t> amounts{60, 70, 80};
  std::vector<std::string> backups;
  std::vector<std::vector<Refund>> ledgers;  // at the time of each backup
  const auto note_step = [&] {
    backups.push_back("step" + std::to_string(backups.size()));
    copy("w.shop", backups.back().c_str());
    ledgers.push_back(ledger_);
  };
  note_step();
  for (std::size_t i = 0; i < amounts.size(); ++i) {
    receive(i, amounts[i]);
    do note_step();
    while (send_next());
  }
  for (std::size_t killed = 0; killed < backups.size(); ++killed)
    for (std::size_t backup = 0; backup <= killed; ++backup) {
      if (killed + 1 < backups.size() && ledgers[killed].size() == ledgers[killed + 1].size()) continue;  // the same
      std::vector<std::size_t> order{0, 1, 2};
      do {
        SCOPED_TRACE(::testing::PrintToString(std::tuple(killed, backup, order)));
        ledger_ = ledgers[killed];
        restore(backups[backup].c_str());
        index_ledger();
        for (const std::size_t i : order) receive(i, amounts[i]);
        while (send_next()) ASSERT_LE(ledger_.size(), 3U);
        ASSERT_TRUE(total_of(ledger_) == 110);
        ASSERT_EQ(totals(), "settled 210 110 0");
      } while (std::ranges::next_permutation(order).found);
    }
}

TEST_F(ShopFileExcess, reduces_a_payment_whose_invoice_a_restore_has_lost) {
  ledger_ = {{0, 0, excess_memo("3:1:0:0"), "1", Amount(30)}, {1, 0, excess_memo("3:2:0:0"), "2", Amount(100)}};
  receive(1, 130);
  index_ledger();
  receive(2, 100);
  const auto unmatched = file_->unmatched({}).value();
  ASSERT_EQ(unmatched.size(), 1U);
  EXPECT_EQ(unmatched[0].remaining(), Amount(100));
  EXPECT_EQ(file_->counts().value().unmatched_payments, 1U);
  EXPECT_FALSE(file_->check_returnable(file_->payment("3:2:0:0").value()));
  add_invoice("other");
  EXPECT_EQ(file_->assign("other", "3:2:0:0", now_).error().kind, ErrorKind::refused);
  ASSERT_TRUE(file_->add_invoice({.reference = "r", .account = till_, .amount = Amount(100)}, true, now_));
  EXPECT_EQ(totals(), "settled 230 130 0");
}

TEST_F(ShopFileExcess, is_found_under_the_hash_of_a_long_payment_id) {
  add_invoice("r");
  client::Arrival arrival = payment(till_, 1, 0, 130, "r");
  for (int i = 0; i < 8; ++i) arrival.credit.sender = arrival.credit.sender.child(protocol::SequenceNumber(1'000'000));
  ASSERT_TRUE(file_->add({arrival}, "s", now_, {}, {}, [](const IncomingPayment&) { return Amount(5); }));
  ASSERT_TRUE(send_next());
  EXPECT_THAT(ledger_[0].memo, ::testing::MatchesRegex("Excess: [0-9a-f]{32}"));
  EXPECT_FALSE(send_next());
}

TEST_F(ShopFileExcess, is_a_payment_to_a_cancelled_invoice_which_settles_nothing_after_a_restore) {
  add_invoice("r");
  copy("w.shop", "backup");
  ASSERT_TRUE(file_->cancel("r"));
  receive(1, 100);
  EXPECT_EQ(totals(), "cancelled 100 100 0");
  EXPECT_FALSE(file_->accept("r", now_));
  ASSERT_TRUE(send_next());
  restore("backup");
  index_ledger();
  receive(1, 100);
  finish_read();
  EXPECT_EQ(totals(), "cancelled 100 100 0") << "its link has paid once, and could not pay again";
}

TEST_F(ShopFileExcess, is_all_of_a_payment_after_the_refund_of_an_accepted_invoice) {
  add_invoice("r");
  receive(1, 60);
  ASSERT_TRUE(file_->accept("r", now_));
  ledger_.push_back({0, 0, refund_memo("r"), "1", Amount(60)});
  index_ledger();
  finish_read();
  receive(2, 100);
  EXPECT_EQ(totals(), "settled 160 160 0");
}

TEST_F(ShopFileExcess, of_a_cancelled_invoice_can_be_accepted_only_if_it_stays) {
  add_invoice("r");
  ASSERT_TRUE(file_->cancel("r"));
  receive(1, 100);
  receive(2, 60);
  ASSERT_TRUE(file_->keep_excess("3:1:0:0"));
  EXPECT_EQ(totals(), "cancelled 160 60 100");
  ASSERT_TRUE(file_->accept("r", now_));
  EXPECT_EQ(totals(), "settled 160 60 0");
  EXPECT_EQ(file_->next_excess("r").value(), (OwedExcess{"3:2:0:0", Amount(60)}));
}

TEST_F(ShopFileExcess, is_all_of_a_payment_to_a_cancelled_invoice_even_after_its_acceptance) {
  add_invoice("r");
  receive(1, 30);
  ASSERT_TRUE(file_->cancel("r"));
  ASSERT_TRUE(file_->accept("r", now_));
  receive(2, 70);
  EXPECT_EQ(file_->next_excess("r").value(), (OwedExcess{"3:2:0:0", Amount(70)})) << "as if a restore had lost that";
}

TEST_F(ShopFileExcess, is_not_paid_back_by_a_refund_that_the_shop_signed_without_knowing_it) {
  add_invoice("r");
  receive(1, 100);
  receive(2, 100);  // while the refund was in flight
  ledger_ = {{0, 0, refund_memo("r"), "1", Amount(100)}};
  index_ledger();
  ASSERT_TRUE(file_->limit_refund("r", 0, file_->payment("3:1:0:0").value().number));
  receive(4, 100);
  EXPECT_EQ(totals(), "settled 300 300 0");
}

}  // namespace
}  // namespace zef::shop
