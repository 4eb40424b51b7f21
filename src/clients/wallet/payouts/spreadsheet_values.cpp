#include "wallet/payouts/spreadsheet_values.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "base/text.h"
#include "codec/number.h"
#include "protocol/currency.h"

namespace zef::wallet {
namespace {

constexpr std::size_t exact_digits_max = 15;                              // of a spreadsheet's numbers
constexpr std::size_t scientific_digits_min = 12, scientific_digits = 6;  // 123456789012 is saved as 1.23457E+11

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

// From 0. In English, German, French, Italian, Spanish, Portuguese or Dutch, and perhaps abbreviated.
std::optional<std::size_t> month_of(std::string_view word) {
  constexpr std::array<std::string_view, 12> months{" january januar jänner janvier gennaio enero janeiro januari",
                                                    " february februar février febbraio febrero fevereiro februari",
                                                    " march märz mrz mars marzo março maart mrt",
                                                    " april avril aprile abril",
                                                    " may mai maggio mayo maio mei",
                                                    " june juni juin giugno junio junho",
                                                    " july juli juillet luglio julio julho",
                                                    " august août agosto augustus",
                                                    " september septembre settembre septiembre setembro",
                                                    " october oktober octobre ottobre octubre outubro",
                                                    " november novembre noviembre novembro",
                                                    " december dezember décembre dicembre diciembre dezembro"};
  for (std::size_t month = 0; month < months.size() && word.size() >= 3; ++month)
    if (months[month].contains(' ' + std::string(word))) return month;
  return std::nullopt;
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

// The ASCII letters in lower case, and `other` for each byte that depends on the encoding.
std::string letters_of(std::string_view text, std::string_view other) {
  std::string letters;
  for (const char c : lower(text))
    if (depends_on_encoding({&c, 1}))
      letters += other;
    else if (is_letter(c))
      letters += c;
  return letters;
}

}  // namespace

bool depends_on_encoding(std::string_view text) {
  return std::ranges::any_of(text, [](char c) { return c == '?' || static_cast<unsigned char>(c) >= 0x80; });
}

std::string digits_of(std::string_view text) {
  std::string digits;
  std::ranges::copy_if(text, std::back_inserter(digits), is_decimal_digit);
  // The text may be a date in a language that month_of() lacks, and lose its century.
  if (digits.size() >= 4 && digits.compare(digits.size() - 4, 2, "20") == 0) digits.erase(digits.size() - 4, 2);
  return digits.erase(0, digits.find_first_not_of('0'));
}

bool may_have_same_letters(std::string_view one, std::string_view other) {
  return ::fnmatch(letters_of(one, "*").c_str(), letters_of(other, "").c_str(), 0) == 0 ||
         ::fnmatch(letters_of(other, "*").c_str(), letters_of(one, "").c_str(), 0) == 0;
}

bool looks_like_date(std::string_view text) {
  const auto digit_runs = runs_of(text, is_decimal_digit);
  auto words = runs_of(text, is_letter);
  const bool has_time = text.contains(':');
  std::erase_if(words, [&](const std::string& word) {
    return (has_time && is_one_of(word, {"am", "pm", "t", "z"})) || is_one_of(word, {"\u00a0", "\u202f"});
  });
  const std::size_t parts = digit_runs.size() + words.size();
  if (words.size() > 1 || (!words.empty() && !month_of(words.front())) || parts < 2) return false;
  if (has_time) return true;  // a duration such as 10001:01:00 has any number of hours
  const auto years = std::ranges::count(digit_runs, 4U, &std::string::size);
  const auto others = std::ranges::count_if(digit_runs, [](const std::string& it) { return it.size() <= 2; });
  return parts <= 3 && years <= 1 && years + others == std::ssize(digit_runs);
}

bool looks_like_value(std::string_view text) {
  return looks_like_number(text) || looks_like_date(text) ||
         is_one_of(lower(text), {"true", "false", "wahr", "falsch", "vrai", "faux", "vero", "falso", "verdadero"});
}

bool looks_like_error(std::string_view text) {
  const std::string word = lower(text);
  if (word.starts_with('#'))
    return word.ends_with('!') || word.ends_with('?') || word.find_first_not_of('#') == std::string::npos ||
           is_one_of(word, {"#n/a", "#n/d", "#n/b", "#nv"});
  return (word.starts_with("err:") && word.size() == 7) || is_one_of(word, {"null", "\\n", "nan", "none", "undefined"});
}

std::optional<CellValue> value_of(std::string_view text) {
  if (std::ranges::all_of(text, is_decimal_digit)) {
    text.remove_prefix(std::min(text.find_first_not_of('0'), text.size()));
    const bool may_be_rounded = text.size() >= scientific_digits_min &&
                                text.find_first_not_of('0', scientific_digits) == std::string_view::npos;
    if (text.size() > exact_digits_max || may_be_rounded) return std::nullopt;
    return CellValue{"integer", std::string(text)};
  }
  if (!looks_like_value(text)) return std::nullopt;
  CellValue cell{shape_of(text), ""};
  if (const auto words = runs_of(text, is_letter); words.size() == 1 && month_of(words.front())) {
    cell.form.replace(lower(cell.form).find(words.front()), words.front().size(), "month");
    cell.value = std::to_string(*month_of(words.front())) + ' ';
  }
  auto digit_runs = runs_of(text, is_decimal_digit);
  // Except in ISO 8601, another locale swaps the day and the month.
  if (cell.form != "9999-99-99") std::ranges::sort(digit_runs);
  for (const std::string& run : digit_runs) cell.value += run + ' ';
  return cell;
}

}  // namespace zef::wallet
