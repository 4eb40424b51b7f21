// What a spreadsheet makes of a cell that it takes for a value: 000123 comes back as 123, 3/1 as 01.03.27, and 2027-06 as
// Jun-27. These functions recognise such results. Pure; any thread.
#pragma once

#include <string_view>

namespace zef::wallet {

[[nodiscard]] bool looks_like_date(std::string_view text);
// A number, a date, a time or a truth value.
[[nodiscard]] bool looks_like_value(std::string_view text);
// Whether both are values of one form that differ, such as 41 and 42, so that no spreadsheet has made one of the other.
[[nodiscard]] bool are_distinct_values(std::string_view one, std::string_view other);

}  // namespace zef::wallet
