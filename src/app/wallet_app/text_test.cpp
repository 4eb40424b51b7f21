#include "wallet_app/text.h"

#include <gtest/gtest.h>

namespace zef::wallet_app {

using namespace terminal;

namespace {

using namespace protocol;

TEST(WalletText, abridges_only_lists_beyond_the_limit) {
  EXPECT_EQ(abridged({"a", "b", "c"}), "a, b, c");
  EXPECT_EQ(abridged({"a", "b", "c"}, 1), "a and 2 more");
}

TEST(WalletText, names_operations_in_words) {
  Transfer transfer;
  for (std::uint64_t i = 1; i <= 5; ++i)
    transfer.payments.push_back(Payment{Account{Uid::genesis(i)}, Amount(1000 * i), {}});
  EXPECT_EQ(in_words(Operation(transfer), {}),
            "pays 1,000 to account 1, 2,000 to account 2, 3,000 to account 3 and 2 more");
  EXPECT_EQ(in_words(Operation(OpenAccount{Uid({2, 0}), {}, Amount(7)}), {}), "opens account 2/0 with a balance of 7");
  EXPECT_EQ(name_of(Operation(CloseAccount{})), "close");
}

TEST(WalletText, tells_exit_codes_of_failures_apart) {
  using client::FailureKind;
  EXPECT_EQ(exit_code_for(FailureKind::unavailable), ExitCode::unavailable);
  EXPECT_EQ(exit_code_for(FailureKind::insufficient_funds), ExitCode::failed);
  EXPECT_EQ(exit_code_for(FailureKind::not_owner), ExitCode::failed);
  EXPECT_EQ(exit_code_for(FailureKind::invalid), ExitCode::usage);
  EXPECT_EQ(exit_code_for(FailureKind::storage), ExitCode::io);
}

TEST(WalletText, says_what_to_do_when_nobody_answers) {
  const std::string text = in_words(client::Failure{client::FailureKind::unavailable, "no quorum", std::nullopt});
  EXPECT_NE(text.find("no quorum"), std::string::npos);
  EXPECT_NE(text.find("completes it first"), std::string::npos);
}

TEST(WalletText, shows_requests_as_json) {
  Transfer transfer;
  transfer.payments.push_back(Payment{Burn{}, Amount(9), {}});
  const Request request{first_epoch, Uid::genesis(4), SequenceNumber(2), {}, transfer};
  const auto json = request_json(request);
  EXPECT_EQ(json["account"], "4");
  EXPECT_EQ(json["sequence_number"], 2);
  EXPECT_EQ(json["operation"], "transfer");
  EXPECT_EQ(json["payments"][0]["to"], "burn");
  EXPECT_EQ(json["payments"][0]["amount"], 9);
}

TEST(WalletText, gives_amounts_to_readers_with_doubles_exactly) {
  codec::Json json;
  put_amount(json, "amount", Amount(1ULL << 53));
  EXPECT_EQ(json.dump(), R"({"amount":9007199254740992,"amount_text":"9007199254740992"})");
  put_amount(json, "amount", Amount((1ULL << 53) + 1));
  EXPECT_EQ(json.dump(), R"({"amount":"9007199254740993","amount_text":"9007199254740993"})");

  Transfer transfer;
  transfer.payments.push_back(Payment{Burn{}, Amount(Amount::max), {}});
  const Request request{first_epoch, Uid::genesis(4), SequenceNumber(2), {}, transfer};
  EXPECT_EQ(request_json(request)["payments"][0]["amount"], "18446744073709551615");
  wallet::HistoryEntry entry;
  entry.amount = Amount(Amount::max);
  EXPECT_EQ(history_json(entry)["amount"], "18446744073709551615");
}

TEST(WalletText, shows_the_memos_of_what_came_in) {
  const auto paid = [](std::string_view memo) {
    Payment payment{Account{Uid::genesis(1)}, Amount(5), {}};
    for (const char c : memo) payment.memo.push_back(static_cast<std::uint8_t>(c));
    return payment;
  };
  wallet::HistoryEntry entry;
  entry.kind = wallet::HistoryEntry::Kind::received;
  entry.sender = Uid::genesis(0);
  entry.amount = Amount(15);
  EXPECT_EQ(history_row(entry, {}).back(), "from account 0");
  entry.payments = {paid("INV-4711"), paid(""), paid("INV-4711"), paid("a\x1b[2J")};
  EXPECT_EQ(history_row(entry, {}).back(), "from account 0, memo \"INV-4711\", \"a\\x1b[2J\"");
  const auto json = history_json(entry);
  EXPECT_EQ(json["payments"][0]["memo"], "494e562d34373131");
  EXPECT_EQ(json["payments"][0]["memo_text"], "INV-4711");
  EXPECT_EQ(json["payments"][1]["memo_text"], "");

  Transfer transfer;
  transfer.payments.push_back(paid("rent"));
  wallet::HistoryEntry paying;
  paying.request = Request{first_epoch, Uid::genesis(0), SequenceNumber(2), {}, transfer};
  EXPECT_EQ(history_row(paying, {}).back(), "pays 5 to account 1, memo \"rent\"");
}

TEST(WalletText, shows_times_in_utc) { EXPECT_EQ(time_text(86'400'000ULL * 365), "1971-01-01 00:00:00"); }

TEST(WalletText, marks_a_locked_account) {
  wallet::AccountView account;
  account.locked_into = Uid({3, 7});
  account.pending = Request{first_epoch, Uid::genesis(3), SequenceNumber(8), {}, LockInto{Uid({3, 7}), {}}};
  EXPECT_EQ(status_text(account, {}), "open, locked into 3/7");
  EXPECT_EQ(account_json(account)["locked_into"], "3/7");
  EXPECT_EQ(request_json(*account.pending)["instance"], "3/7");
}

TEST(WalletText, a_closed_account_is_not_called_given_away) {
  wallet::AccountView account;
  account.announced = true;
  account.owned = false;
  EXPECT_EQ(status_text(account, {}), "given away");
  account.chain.closed = true;  // nobody owns it any more
  EXPECT_EQ(status_text(account, {}), "closed");
}

}  // namespace
}  // namespace zef::wallet_app
