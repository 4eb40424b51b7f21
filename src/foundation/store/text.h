// Text helpers for the responses of providers.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string_view>

namespace zef::store {

[[nodiscard]] inline bool is_one_of(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

[[nodiscard]] inline std::string_view trimmed(std::string_view text, std::string_view spaces = " \t\r\n") {
  const auto from = text.find_first_not_of(spaces);
  if (from == std::string_view::npos) return {};
  return text.substr(from, text.find_last_not_of(spaces) - from + 1);
}

}  // namespace zef::store
