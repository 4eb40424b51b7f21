#include "wallet/spreadsheet_values.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "codec/number.h"
#include "protocol/currency.h"

namespace zef::wallet {
namespace {

constexpr std::size_t exact_digits_max = 15;  // of a spreadsheet's numbers

bool is_decimal_digit(char c) { return c >= '0' && c <= '9'; }
bool is_letter(char c) { return (c >= 'a' && c <= 'z') || static_cast<unsigned char>(c) >= 0x80; }

std::vector<std::string> runs_of(std::string_view text, bool (*belongs)(char)) {
  std::vector<std::string> runs;
  for (bool inside = false; const char c : lower(text)) {
    if (belongs(c) && !inside) runs.emplace_back();
    inside = belongs(c);
    if (inside) runs.back() += c;
  }
  return runs;
}

// In English, German, French, Italian, Spanish, Portuguese or Dutch, and perhaps abbreviated.
bool is_month(std::string_view word) {
  constexpr std::string_view months =
      " january february march april may june july august september october november december"
      " januar jänner februar märz mrz mai juni juli oktober dezember"
      " janvier février mars avril juin juillet août septembre octobre novembre décembre"
      " gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre dicembre"
      " enero febrero abril mayo junio julio septiembre octubre noviembre diciembre"
      " janeiro fevereiro março maio junho julho setembro outubro novembro dezembro"
      " januari februari maart mrt mei augustus";
  return word.size() >= 3 && months.contains(' ' + std::string(word));
}

bool looks_like_number(std::string_view text) {
  const auto [bare, unit] = protocol::split_amount(trimmed(text, "()"));
  if (!is_one_of(unit, {"", "%", "$", "€", "£", "¥"})) return false;
  const std::string number = lower(trimmed(bare, "+-"));
  const std::string mantissa = number.substr(0, std::min(number.find("e+"), number.find("e-")));
  return codec::read_decimal(mantissa, '.') || codec::read_decimal(mantissa, ',');
}

// "99/99/9999"
std::string shape_of(std::string_view text) {
  std::string shape(text);
  std::ranges::replace_if(shape, is_decimal_digit, '9');
  return shape;
}

}  // namespace

bool looks_like_date(std::string_view text) {
  const auto digit_runs = runs_of(text, is_decimal_digit);
  auto words = runs_of(text, is_letter);
  const bool has_time = text.contains(':');
  std::erase_if(words, [&](const std::string& word) {
    return (has_time && is_one_of(word, {"am", "pm", "t", "z"})) || is_one_of(word, {"\u00a0", "\u202f"});
  });
  const auto years = std::ranges::count(digit_runs, 4U, &std::string::size);
  const auto others = std::ranges::count_if(digit_runs, [](const std::string& it) { return it.size() <= 2; });
  const std::size_t parts = digit_runs.size() + words.size();
  return words.size() <= 1 && std::ranges::all_of(words, is_month) && years <= 1 &&
         years + others == std::ssize(digit_runs) && parts >= 2 && parts <= (has_time ? 7 : 3);
}

bool looks_like_value(std::string_view text) {
  return looks_like_number(text) || looks_like_date(text) ||
         is_one_of(lower(text), {"true", "false", "wahr", "falsch", "vrai", "faux", "vero", "falso", "verdadero"});
}

bool are_distinct_values(std::string_view one, std::string_view other) {
  if (std::ranges::all_of(one, is_decimal_digit) && std::ranges::all_of(other, is_decimal_digit)) {
    const auto significant = [](std::string_view it) {
      return it.substr(std::min(it.find_first_not_of('0'), it.size()));
    };
    one = significant(one);
    other = significant(other);
    // Further digits come back as zeros.
    const auto may_be_rounded = [](std::string_view it) {
      return it.size() > exact_digits_max && it.find_first_not_of('0', exact_digits_max) == std::string_view::npos;
    };
    return one != other && !may_be_rounded(one) && !may_be_rounded(other);
  }
  if (shape_of(one) != shape_of(other)) return false;
  if (shape_of(one) == "9999-99-99") return one != other;
  // Another locale swaps the day and the month.
  return !std::ranges::is_permutation(runs_of(one, is_decimal_digit), runs_of(other, is_decimal_digit));
}

}  // namespace zef::wallet
