#include "wallet/payouts/payout_amounts.h"

#include <algorithm>

#include "base/text.h"

namespace zef::wallet {
namespace {

using codec::read_decimal;
using protocol::Currency;
using protocol::split_amount;

bool names_base_units(std::string_view unit) {
  return is_one_of(lower(unit), {"", "unit", "units", "base units", "smallest unit"});
}

// A sign beside an amount names no currency, because a spreadsheet's money format adds it. The header must name one.
bool is_sign_of(const Currency& currency, std::string_view sign) {
  return !sign.empty() && sign == sign_of(currency.code);
}

bool is_common_code(std::string_view cell) {
  return is_one_of(cell, {"USD", "EUR", "GBP", "CHF", "JPY", "CAD",  "AUD",  "CNY", "INR", "BRL", "SEK",
                          "NOK", "DKK", "PLN", "BTC", "ETH", "USDC", "USDT", "$",   "€",   "£"});
}

}  // namespace

Result<std::string_view> PayoutAmounts::unit_of(const Cells& row) const {
  const auto [number, code] = split_amount(layout_.cell(row, amount_column));
  std::string_view found;
  bool says_units = false;
  for (const std::string_view unit : {std::string_view(layout_.unit), layout_.cell(row, currency_column), code}) {
    says_units |= !unit.empty() && names_base_units(unit);
    if (names_base_units(unit) || (!found.empty() && is_sign_of(currency_, unit))) continue;
    if (const auto known = currency_.check_unit(unit); !known) return bad_table("{}", known.error().message);
    found = unit;
  }
  if (says_units && !found.empty()) return bad_table("the amount is both in units and in {}; name one of them", found);
  if (found.empty() && !says_units && layout_.title_names_currency && currency_.decimals > 0)
    return bad_table(
        "a title or header names {0}, but the amount does not; use the header 'amount ({0})' or 'amount (units)'",
        currency_.code);
  // A column that no header explains, right after the amount.
  const std::size_t next = layout_.columns[amount_column].value() + 1;
  const bool is_unexplained =
      layout_.is_ignored(next) ||
      (layout_.header_line == 0 && (currency_ || number.find_first_of(".,") != std::string_view::npos));
  if (next < row.size() && is_unexplained && row[next] != found &&
      (is_common_code(row[next]) || (currency_ && lower(row[next]) == lower(currency_.code) && found.empty())))
    return bad_table("'{}' after the amount looks like a currency; give its column the header 'currency', or remove it",
                     row[next]);
  for (std::size_t i = 0; i < row.size() && currency_ && !says_units; ++i) {
    if (!layout_.is_ignored(i)) continue;
    const bool is_own = names_currency(row[i], currency_.code);
    if (is_own ? found.empty() && currency_.decimals > 0 : is_common_code(row[i]))
      return bad_table("'{}' looks like the amount's currency; give its column the header 'currency', or remove it",
                       row[i]);
  }
  return found;
}

void PayoutAmounts::observe(const Cells& row) {
  in_coins_ |= !unit_of(row).value_or("").empty();
  const std::string_view number = split_amount(layout_.cell(row, amount_column)).number;
  const auto with_point = read_decimal(number, '.');
  const auto with_comma = read_decimal(number, ',');
  has_point_ |= with_point && !with_comma;
  has_comma_ |= with_comma && !with_point;
}

// For a number with one separator and three digits after it.
Result<char> PayoutAmounts::decimal_mark_for(std::string_view number, const Currency& unit) const {
  const char separator = number.contains('.') ? '.' : ',';
  const char mark = has_point_ ? '.' : ',';
  if (has_point_ == has_comma_ || (mark == separator && unit.decimals < 3))
    return bad_table("the amount '{}' could be a fraction or thousands; {}", number,
                     unit.decimals == 0 ? std::string("write it without a separator")
                                        : fmt::format("format all amounts with {} decimals",
                                                      std::max(unit.decimals + (unit.decimals == 3 ? 1U : 0U), 2U)));
  return mark;
}

Result<protocol::Amount> PayoutAmounts::read(const Cells& row) const {
  const std::string_view cell = layout_.cell(row, amount_column);
  const std::string_view number = split_amount(cell).number;
  const auto with_point = read_decimal(number, '.');
  const auto with_comma = read_decimal(number, ',');
  const auto not_positive = [&] {
    return bad_table("the amount '{}' is not a positive {}; correct or remove the row", cell,
                     in_coins_ ? "number" : "whole number of the smallest unit");
  };
  if (!with_point && !with_comma) return not_positive();
  ZEF_TRY_ASSIGN(const std::string_view code, unit_of(row));
  if (in_coins_ && code.empty())
    return bad_table(
        "other rows are in {0}, but the amount '{1}' is not; name {0} in every row, or in the header 'amount ({0})'",
        currency_.code, cell);
  const Currency unit = in_coins_ ? currency_ : Currency();
  char mark = with_point ? '.' : ',';
  if (with_point && with_comma && with_point != with_comma) ZEF_TRY_SET(mark, decimal_mark_for(number, unit));
  if (mark == ',' && in_coins_ && has_point_ && !with_point)
    return bad_table("the amount '{}' has a decimal comma, but others have a decimal point; use one of them throughout",
                     cell);
  if (unit.decimals < 3 && codec::may_be_thousands(number, mark))
    return bad_table("the amount '{}' could be a fraction or thousands; correct its separators", cell);
  if (!in_coins_ && currency_.decimals > 0 && number.contains(mark))
    return bad_table(
        "the amount '{0}' has decimals, but no currency; if the amounts are in {1}, use the header 'amount ({1})'",
        cell, currency_.code);
  const auto amount = unit.units_of(mark == '.' ? *with_point : *with_comma, cell);
  if (!amount && in_coins_) return bad_table("{}", amount.error().message);
  if (!amount || amount->value() == 0) return not_positive();
  return *amount;
}

bool PayoutAmounts::could_be_split(std::string_view amount, std::string_view next) const {
  const std::string joined = fmt::format("{},{}", amount, next);
  const auto [number, unit] = split_amount(joined);
  if (!unit.empty() && !currency_.check_unit(unit) && !is_sign_of(currency_, unit)) return false;
  const std::size_t decimals = in_coins_ || !unit.empty() ? currency_.decimals : 0;
  const auto with_comma = read_decimal(number, ',');
  return read_decimal(number, '.') || (with_comma && with_comma->fraction.size() <= decimals);
}

}  // namespace zef::wallet
