// What a spreadsheet makes of a cell that it takes for a value: 000123 comes back as 123, 3/1 as 01.03.27, and 2027-06 as
// Jun-27. These functions recognise such results. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace zef::wallet {

[[nodiscard]] bool looks_like_date(std::string_view text);
// A number, a date, a time or a truth value.
[[nodiscard]] bool looks_like_value(std::string_view text);
// What a failed formula, a narrow column or a missing value exports: #N/A, #REF!, Err:502, ####, NULL.
[[nodiscard]] bool looks_like_error(std::string_view text);
// Whether the text has a character outside ASCII, or the question mark that another encoding puts in its place.
[[nodiscard]] bool depends_on_encoding(std::string_view text);

// An export may change a text's letter case, punctuation, encoding, leading zeros and the century of a final year. It keeps the other digits, and the
// ASCII letters. Any letters or none may take the place of a character that depends on the encoding.
[[nodiscard]] std::string digits_of(std::string_view text);
[[nodiscard]] bool may_have_same_letters(std::string_view one, std::string_view other);

// A spreadsheet never turns a cell into one of the same form with another value, such as 41 into 42.
struct CellValue {
  std::string form;
  std::string value;
};
// Empty if the text is no value, or an export may round it or have rounded it.
[[nodiscard]] std::optional<CellValue> value_of(std::string_view text);

}  // namespace zef::wallet
