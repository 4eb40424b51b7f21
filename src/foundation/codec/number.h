// Decimal numbers as people and spreadsheets write them, without floating point. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace zef::codec {

struct Decimal {
  std::string whole;     // digits
  std::string fraction;  // digits, without trailing zeros
  friend bool operator==(const Decimal&, const Decimal&) = default;
};

// Reads an unsigned number whose decimal mark is `mark`, a point or a comma. Its whole part may be grouped in threes by
// the other mark, an underscore, a space or an apostrophe, including their typographic forms.
[[nodiscard]] std::optional<Decimal> read_decimal(std::string_view text, char mark);

// Whether `mark` is the only separator and three digits follow it, as in 1500,000: it may be meant to group them.
[[nodiscard]] bool may_be_thousands(std::string_view text, char mark);

// "-1,234.5678" for "-1234.5678".
[[nodiscard]] std::string with_thousands(std::string number);

}  // namespace zef::codec
