#include "protocol/currency.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/result.h"
#include "base/text.h"
#include "codec/text.h"

namespace zef::protocol {
namespace {

using Kind = AmountError::Kind;

constexpr std::string_view digits = "0123456789";
constexpr std::string_view capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr std::size_t quoted_bytes_max = 60;

// The members of our JSON results that hold base units, under this name or with "_text" appended.
constexpr std::array amount_keys{"amount", "balance",  "burned",     "claim_fee", "due",  "fee",  "fees",     "funding",
                                 "gets",   "leftover", "open_total", "overpaid",  "paid", "pays", "refunded", "total"};

std::unexpected<AmountError> refuse_amount(Kind kind, std::string_view text, std::string_view why) {
  const std::string quoted = text.size() <= quoted_bytes_max ? fmt::format("'{}'", text) : "the text";
  return std::unexpected(AmountError{kind, fmt::format("{} is not a valid amount; {}", quoted, why)});
}

bool is_number_character(char c) { return digits.contains(c) || std::string_view(".,-+").contains(c); }

// "1,000" without its comma. Nothing if separators are anywhere but between groups of three: in much of the world
// 1,50 is one and a half.
std::optional<codec::Decimal> read_base_units(std::string_view text) {
  if (text.find_first_not_of("0123456789,_ ") != std::string_view::npos) return std::nullopt;
  const std::size_t first = std::min(text.find_first_not_of(digits), text.size());
  if (first == 0 || (first < text.size() && first > 3) || (text.size() - first) % 4 != 0) return std::nullopt;
  codec::Decimal number{std::string(text.substr(0, first)), ""};
  for (std::size_t at = first; at < text.size(); at += 4) {
    if (text[at] != text[first]) return std::nullopt;
    number.whole += text.substr(at + 1, 3);
  }
  return number.whole.find_first_not_of(digits) == std::string::npos ? std::optional(number) : std::nullopt;
}

std::string how_to_write(const Currency& currency) {
  if (!currency) return "use a whole number of the smallest unit, such as 1500 or 1,500";
  return fmt::format("write it with the code, such as {}{}, or as a whole number of the smallest unit",
                     currency.decimals > 0 ? "12.5" : "12", currency.code);
}

}  // namespace

WrittenAmount split_amount(std::string_view text) {
  const auto first = static_cast<std::size_t>(std::ranges::find_if(text, is_number_character) - text.begin());
  const std::size_t last = text.find_last_of("0123456789.,");
  if (last == std::string_view::npos || last < first) return {text, {}};
  // A dash or a triangle can mark a negative amount, and trim_pasted() would drop it.
  for (std::size_t at = 0; at < text.size();) {
    const codec::Character next = codec::first_character(as_bytes(text.substr(at)));
    if (codec::decoration_of(next.code) == codec::Decoration::punctuation) return {text, {}};
    at += next.size;
  }
  const std::string_view before = codec::trim_pasted(text.substr(0, first));
  const std::string_view after = codec::trim_pasted(text.substr(last + 1));
  if (before.empty() == after.empty()) return {text, {}};
  return {text.substr(first, last + 1 - first), before.empty() ? after : before};
}

bool is_amount_member(std::string_view name) { return std::ranges::count(amount_keys, name) > 0; }

std::optional<Currency> Currency::parse(std::string_view text) {
  const std::size_t letters = text.find_first_not_of(capitals);
  if (letters < 3 || letters > 8 || text.size() != letters + 2 || text[letters] != ':' || !digits.contains(text.back()))
    return std::nullopt;
  return Currency{std::string(text.substr(0, letters)), static_cast<unsigned>(text.back() - '0')};
}

Currency Currency::of_network(std::string_view name) {
  const std::size_t start = name.rfind(" [");
  if (start == std::string_view::npos || !name.ends_with(']')) return {};
  return parse(name.substr(start + 2, name.size() - start - 3)).value_or(Currency());
}

std::string Currency::name_suffix() const { return *this ? fmt::format(" [{}:{}]", code, decimals) : ""; }

std::string Currency::plain(Balance units) const {
  std::string text = codec::to_decimal(units);
  if (decimals == 0) return text;
  const std::size_t sign = units < 0 ? 1 : 0;
  if (const std::size_t length = text.size() - sign; length <= decimals) text.insert(sign, decimals + 1 - length, '0');
  const std::size_t point = text.size() - decimals;
  text.insert(point, ".");
  while (text.size() > point + 3 && text.back() == '0') text.pop_back();
  return text;
}

std::string Currency::format(Balance units) const {
  const std::string number = codec::with_thousands(plain(units));
  return *this ? number + ' ' + code : number;
}

std::expected<void, AmountError> Currency::check_unit(std::string_view unit) const {
  if (*this && lower(unit) == lower(code)) return {};
  const std::string shown = unit.size() <= quoted_bytes_max ? fmt::format("'{}'", unit) : "a currency";
  return std::unexpected(AmountError{
      Kind::other_currency,
      *this
          ? fmt::format("the network's currency is {}, not {}; {}", code, shown, how_to_write(*this))
          : fmt::format("the network has no currency, so an amount cannot be in {}; {}", shown, how_to_write(*this))});
}

std::expected<Amount, AmountError> Currency::units_of(const codec::Decimal& coins, std::string_view text) const {
  if (coins.fraction.size() > decimals)
    return refuse_amount(
        Kind::too_precise, text,
        *this ? fmt::format("{} has {} decimals, and nothing is rounded", code, decimals) : how_to_write(*this));
  const auto units =
      parse_integer<std::uint64_t>(coins.whole + coins.fraction + std::string(decimals - coins.fraction.size(), '0'));
  if (!units)
    return refuse_amount(
        Kind::too_large, text,
        fmt::format("it must be {}at most {}", *this ? "" : "a whole number, ", format(Amount(Amount::max))));
  return Amount(*units);
}

std::expected<Amount, AmountError> Currency::read(std::string_view text) const {
  if (const auto units = read_base_units(text)) return Currency().units_of(*units, text);
  const auto [number, unit] = split_amount(text);
  const auto with_point = codec::read_decimal(number, '.');
  const auto with_comma = codec::read_decimal(number, ',');
  if (!with_point && !with_comma) return refuse_amount(Kind::malformed, text, how_to_write(*this));
  if (unit.empty())
    return refuse_amount(number.find_first_of(".,") != std::string_view::npos ? Kind::no_code : Kind::malformed, text,
                         how_to_write(*this));
  ZEF_TRY(check_unit(unit));
  // format() prints one separator with three digits after it in just two cases.
  const bool is_doubtful = (codec::may_be_thousands(number, '.') && decimals < 3) ||
                           (codec::may_be_thousands(number, ',') && (decimals > 0 || !with_point));
  if (!is_doubtful) return units_of(with_point ? *with_point : *with_comma, text);
  return refuse_amount(
      Kind::ambiguous, text,
      "its separator may mark thousands or decimals. Leave out a thousands separator, or add a zero to "
      "the decimals");
}

void Currency::add_displays(codec::Json& json) const {
  if (!*this || !json.is_structured()) return;
  for (codec::Json& inner : json) add_displays(inner);
  if (!json.is_object()) return;
  for (const std::string key : amount_keys) {
    // Strings only: a number under such a name may be a count.
    auto member = json.find(key + "_text");
    if (member == json.end()) member = json.find(key);
    if (member == json.end() || !member->is_string()) continue;
    if (const auto units = codec::parse_decimal(member->get_ref<const std::string&>()))
      json[key + "_display"] = format(*units);
  }
}

}  // namespace zef::protocol
