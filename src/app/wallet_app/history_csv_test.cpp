#include "wallet_app/history_csv.h"

#include <gtest/gtest.h>

#include "client/tags.h"

namespace zef::wallet_app {
namespace {

using namespace protocol;

Payment payment(std::uint64_t to, std::uint64_t amount, std::string_view memo) {
  Payment one{Account{Uid::genesis(to)}, Amount(amount), {}};
  for (const char c : memo) one.memo.push_back(static_cast<std::uint8_t>(c));
  return one;
}

TEST(HistoryCsv, has_a_line_for_each_payment_and_the_fee_once) {
  Transfer transfer;
  transfer.payments.push_back(payment(1, 1500, "rent"));
  transfer.payments.push_back(payment_to({Uid::genesis(2), 42}, Amount(7)).value());
  wallet::HistoryEntry entry;
  entry.at_ms = 1'798'000'000'000;
  entry.sequence_number = SequenceNumber(12);
  entry.fee = Amount(300);
  entry.request = Request{first_epoch, Uid::genesis(0), SequenceNumber(12), {}, std::move(transfer)};
  entry.time_source = wallet::HistoryEntry::TimeSource::signed_here;
  entry.balance = 1000;
  entry.ids = client::payment_ids(*entry.request);
  EXPECT_EQ(csv_lines(entry, {}, {}),
            "2026-12-23 04:26:40,\"transfer\",12,\"account 1\",,1500,300,\"rent\",\"confirmed\",1000,\"signed by this "
            "wallet\",\"\",\"pay_0_12_0\",\"\"\r\n"
            "2026-12-23 04:26:40,\"transfer\",12,\"account 2\",,7,,\"\",\"confirmed\",2800,\"signed by this "
            "wallet\",\"\",\"pay_0_12_1\",\"customer 42\"\r\n");
}

TEST(HistoryCsv, appends_the_reference_and_the_amounts_in_the_currency) {
  wallet::HistoryEntry entry;
  entry.fee = Amount(3);
  entry.balance = 100'000;
  entry.request = Request{first_epoch, Uid::genesis(0), {}, {}, Transfer{{payment(1, 1250, "")}}};
  const wallet::KnownReferences references({}, Uid::genesis(0), {{SequenceNumber(0), "=may"}});
  const Currency euro{"EUR", 2};
  EXPECT_TRUE(
      csv_heading(euro).ends_with(R"x("reference","in (EUR)","out (EUR)","fee (EUR)","balance (EUR)","id","customer")x"
                                  "\r\n"));
  const std::string text = csv_lines(entry, euro, references);
  EXPECT_TRUE(text.contains(",,1250,3,") && text.ends_with("\"'=may\",,12.50,0.03,1000.00,\"\",\"\"\r\n")) << text;
}

TEST(HistoryCsv, text_of_others_stays_text) {
  wallet::HistoryEntry entry;
  entry.kind = wallet::HistoryEntry::Kind::received;
  entry.sender = Uid::genesis(3).child(SequenceNumber(1));
  entry.payments = {payment(0, 5, "=1+2"), payment(0, 6, "say \"hi\", now\r\nyes")};
  const std::string text = csv_lines(entry, {}, {});
  EXPECT_NE(text.find(",\"account 3/1\",5,,,\"'=1+2\","), std::string::npos) << text;
  EXPECT_NE(text.find(",6,,,\"say \"\"hi\"\", now\\x0d\\x0ayes\","), std::string::npos) << text;
}

TEST(HistoryCsv, has_no_formula_for_a_spreadsheet_that_splits_on_semicolons) {
  wallet::HistoryEntry entry;
  entry.kind = wallet::HistoryEntry::Kind::received;
  entry.sender = Uid::genesis(3);
  entry.payments = {payment(0, 5, R"( @a;=1+2; -3;"+4;b=5)")};
  EXPECT_TRUE(csv_lines(entry, {}, {}).contains(R"(" '@a;'=1+2; '-3;""'+4;b=5")")) << csv_lines(entry, {}, {});
}

}  // namespace
}  // namespace zef::wallet_app
