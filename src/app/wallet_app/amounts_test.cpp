#include "wallet_app/amounts.h"

#include <gtest/gtest.h>

namespace zef::wallet_app {
namespace {

using namespace protocol;

TEST(Amounts, reads_one_payment_as_two_words) {
  const auto payments = parse_payments({"3/0", "1,500"}, "rent", {});
  ASSERT_TRUE(payments);
  ASSERT_EQ(payments->size(), 1U);
  EXPECT_EQ(std::get<Account>(payments->front().recipient).uid.text(), "3/0");
  EXPECT_EQ(payments->front().amount.value(), 1500U);
  EXPECT_EQ(as_text(payments->front().memo), "rent");
}

TEST(Amounts, reads_a_batch_and_burning) {
  const auto payments = parse_payments({"1:10", "burn:5", "2/7:1_000"}, "", {});
  ASSERT_TRUE(payments);
  ASSERT_EQ(payments->size(), 3U);
  EXPECT_TRUE(std::holds_alternative<Burn>((*payments)[1].recipient));
  EXPECT_EQ((*payments)[2].amount.value(), 1000U);
}

TEST(Amounts, refuses_what_is_no_payment) {
  const std::vector<std::vector<std::string>> bad = {
      {},          {"1"},        {"1", "2", "3"}, {"1", "0"},   {"1:0"},
      {"1", "-5"}, {"1", "1.5"}, {"one", "5"},    {"1:2", "3"}, {"1", "18446744073709551616"},
      {":5"},      {"1:"}};
  for (const auto& words : bad) {
    const auto payments = parse_payments(words, "", {});
    ASSERT_FALSE(payments) << (words.empty() ? "nothing" : words.front());
    EXPECT_EQ(payments.error().kind, ErrorKind::invalid_input);
  }
}

TEST(Amounts, refuses_a_long_memo_and_too_many_payments) {
  EXPECT_TRUE(parse_payments({"1", "1"}, std::string(64, 'x'), {}));
  EXPECT_FALSE(parse_payments({"1", "1"}, std::string(65, 'x'), {}));
  EXPECT_TRUE(parse_payments(std::vector<std::string>(256, "1:1"), "", {}));
  EXPECT_FALSE(parse_payments(std::vector<std::string>(257, "1:1"), "", {}));
}

TEST(Amounts, takes_the_largest_amount) {
  EXPECT_EQ(parse_amount("18446744073709551615", {})->value(), Amount::max);
  EXPECT_FALSE(parse_amount("", {}));
  EXPECT_FALSE(parse_amount(",", {}));
  EXPECT_FALSE(parse_amount("99999999999999999999999999999999999999999999999999", {}));
}

TEST(Amounts, takes_separators_between_groups_of_three_only) {
  for (const char* text : {"1500", "1,500", "1_500", "1 500", "01,500"})
    EXPECT_EQ(parse_amount(text, {})->value(), 1500) << text;
  EXPECT_EQ(parse_amount("12,345,678", {})->value(), 12'345'678);
  for (const char* text : {"1,50", "0,5", "12,99", "1,5000", "1234,567", "1,234_567", ",500", "1,", "1,,500", "1, 500",
                           "1.50", "1.500", " 15", "15 ", "1,5 0", "-1", "1e3"})
    EXPECT_FALSE(parse_amount(text, {})) << text;
}

TEST(Amounts, names_the_payment_that_is_wrong) {
  const auto payments = parse_payments({"1:5EUR", "2:0.001EUR"}, "", {"EUR", 2});
  EXPECT_TRUE(payments.error().message.starts_with("payment 2 ('2:0.001EUR'): ")) << payments.error().message;
}

TEST(Amounts, joins_a_code_to_its_amount_but_never_to_a_recipient) {
  using Words = std::vector<std::string>;
  EXPECT_EQ(with_codes_joined({"1", "12.50", "EUR"}), (Words{"1", "12.50 EUR"}));
  EXPECT_EQ(with_codes_joined({"1:5", "eur", "2:7"}), (Words{"1:5 eur", "2:7"}));
  for (const Words& words : {Words{"EUR", "5"}, Words{"1", "EUR"}, Words{"key:00", "everything"}})
    EXPECT_EQ(with_codes_joined(words), words);
}

}  // namespace
}  // namespace zef::wallet_app
