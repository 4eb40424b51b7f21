// The table that the JavaScript library passes too, and the laws behind it.
#include <gtest/gtest.h>

#include <random>

#include "base/text.h"
#include "protocol/address.h"
#include "protocol/checked_key.h"
#include "protocol/currency.h"
#include "protocol/payment_id.h"
#include "protocol/testing/source_files.h"

namespace zef::protocol {
namespace {

codec::Json text_cases(const char* name) {
  codec::Json rows = codec::Json::parse(testing::read_source("src/core/protocol/text_cases.json")).at(name);
  EXPECT_FALSE(rows.empty());
  return rows;
}

Currency currency_in(const codec::Json& row) {
  return row["currency"].is_null() ? Currency() : Currency::parse(row["currency"].get<std::string>()).value();
}

TEST(TextCases, names_of_networks) {
  for (const auto& row : text_cases("names"))
    EXPECT_EQ(Currency::of_network(row["name"].get<std::string>()), currency_in(row)) << row;
}

TEST(TextCases, printed_amounts) {
  for (const auto& row : text_cases("printed"))
    EXPECT_EQ(currency_in(row).format(codec::parse_decimal(row["units"].get<std::string>()).value()),
              row["text"].get<std::string>());
}

TEST(TextCases, written_amounts) {
  constexpr std::array errors{"malformed", "no_code", "other_currency", "ambiguous", "too_precise", "too_large"};
  for (const auto& row : text_cases("amounts")) {
    const auto amount = currency_in(row).read(row["text"].get<std::string>());
    EXPECT_EQ(amount ? std::to_string(amount->value()) : errors.at(static_cast<std::size_t>(amount.error().kind)),
              row[row.contains("units") ? "units" : "error"].get<std::string>())
        << row;
  }
}

TEST(TextCases, keys) {
  for (const auto& row : text_cases("checked_keys"))
    EXPECT_EQ(checked_key(PublicKey::parse_hex(row["key"].get<std::string>()).value()), row["text"].get<std::string>());
  for (const auto& row : text_cases("keys")) {
    const auto read = read_key(row["text"].get<std::string>());
    const char* error = read == std::unexpected(KeyError::mistyped) ? "mistyped" : "malformed";
    EXPECT_EQ(read ? read->key.hex() : error, row[row.contains("key") ? "key" : "error"].get<std::string>()) << row;
  }
}

std::optional<Customer> customer_in(const codec::Json& row) {
  return row["customer"].is_null() ? std::nullopt
                                   : std::optional<Customer>(std::stoull(row["customer"].get<std::string>()));
}

// The check characters were computed with Python's hashlib.
TEST(TextCases, payees) {
  constexpr std::array errors{"malformed", "mistyped", "other_network", "mismatch"};
  const NetworkId network = NetworkId::from(Bytes(32, 1)).value();
  for (const auto& row : text_cases("payees")) {
    const std::string text = row["text"];
    const auto read = parse_payee(network, text);
    ASSERT_EQ(read.has_value(), row.contains("account")) << row;
    EXPECT_EQ(parse_address(network, text).has_value(), read && !read->customer) << row;
    if (!read) {
      EXPECT_EQ(errors.at(static_cast<std::size_t>(read.error().kind)), row["error"].get<std::string>()) << row;
      continue;
    }
    EXPECT_EQ(*read, (Payee{Uid::parse(row["account"].get<std::string>()).value(), customer_in(row)})) << row;
    if (!read->customer) continue;
    EXPECT_EQ(format_address(network, *read), lower(text));
    EXPECT_EQ(parse_address(network, text).error().kind, AddressError::Kind::deposit) << row;
    EXPECT_EQ(split_address(text).error().kind, AddressError::Kind::deposit) << row;
  }
}

TEST(TextCases, memo_fields) {
  for (const auto& row : text_cases("memo_fields")) {
    const Payee payee{Uid::genesis(1), customer_in(row)};
    const Bytes memo = from_hex(row["memo"].get<std::string>()).value();
    auto payment = payment_to(payee, Amount(5), as_text(memo));
    ASSERT_EQ(payment.has_value(), !row["field"].is_null()) << row;
    if (!payment) continue;
    EXPECT_EQ(to_hex(payment->memo), row["field"].get<std::string>());
    EXPECT_EQ(payee_of(*payment), payee) << row;
    EXPECT_EQ(to_bytes(memo_of(*payment)), memo) << row;
    payment->recipient = Burn{};
    EXPECT_EQ(customer_of(*payment), std::nullopt) << row;
  }
}

TEST(TextCases, payment_ids) {
  for (const auto& row : text_cases("payment_ids")) {
    const auto id = PaymentId::parse(row["text"].get<std::string>());
    ASSERT_EQ(id.has_value(), row.contains("account")) << row;
    if (!id) continue;
    EXPECT_EQ(id->account.text(), row["account"].get<std::string>());
    EXPECT_EQ(std::to_string(id->sequence_number.value()), row["number"].get<std::string>());
    EXPECT_EQ(id->index, row["index"].get<int>());
    EXPECT_EQ(id->text(), row["text"].get<std::string>());
  }
}

TEST(Currency, every_printed_amount_reads_back_as_itself) {
  std::mt19937_64 random(77);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  for (unsigned round = 0; round < 20'000; ++round) {
    const Currency currency = round % 11 == 10 ? Currency() : Currency{"EUR", round % 11};
    std::uint64_t units = random() >> (random() % 64);
    std::uint64_t step = 1;
    for (std::uint64_t zeros = random() % 10; zeros > 0; --zeros) step *= 10;
    units -= units % step;
    const std::string text = currency.format(Amount(units));
    ASSERT_EQ(currency.read(text).value_or(Amount(units + 1)), Amount(units)) << text;
  }
}

TEST(Currency, adds_displays_beside_amounts_and_not_beside_counts) {
  codec::Json json = codec::Json::parse(R"({"paid":2,"fee":9,"fee_text":"9","rows":[{"balance":"-150"}]})");
  const codec::Json before = json;
  Currency().add_displays(json);
  EXPECT_EQ(json, before);
  Currency{"EUR", 2}.add_displays(json);
  EXPECT_EQ(json.dump(),
            R"({"paid":2,"fee":9,"fee_text":"9","rows":[{"balance":"-150","balance_display":"-1.50 EUR"}],)"
            R"("fee_display":"0.09 EUR"})");
}

TEST(CheckedKey, no_single_wrong_character_names_another_key) {
  const std::string right = text_cases("checked_keys").front()["text"];
  for (std::size_t at = 0; at < right.size(); ++at)
    for (const char wrong : std::string_view("0123456789abcdefghjkmnpqrstvwxyz-")) {
      if (wrong == right[at]) continue;
      EXPECT_EQ(read_key(std::string(right).replace(at, 1, 1, wrong)), std::unexpected(KeyError::mistyped)) << at;
    }
}

}  // namespace
}  // namespace zef::protocol
