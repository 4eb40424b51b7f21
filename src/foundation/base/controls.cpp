#include "base/controls.h"

#include <fmt/core.h>

#include <algorithm>

namespace zef {

Control leading_control(std::string_view text) {
  if (text.empty()) return {};
  const auto byte = [text](std::size_t at) -> std::uint32_t {
    return at < text.size() ? static_cast<unsigned char>(text[at]) : 0;
  };
  if (byte(0) < 0x20 || byte(0) == 0x7f) return {byte(0), 1};
  if (byte(0) == 0xc2 && byte(1) >= 0x80 && byte(1) < 0xa0) return {byte(1), 2};
  if (byte(0) == 0xd8 && byte(1) == 0x9c) return {0x61c, 2};
  if (byte(0) != 0xe2 || (byte(1) & 0xc0) != 0x80 || (byte(2) & 0xc0) != 0x80) return {};
  const std::uint32_t code = 0x2000 | (byte(1) & 0x3f) << 6 | (byte(2) & 0x3f);
  const bool is_control =
      code == 0x200e || code == 0x200f || (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
  return is_control ? Control{code, 3} : Control{};
}

std::string escape_json_controls(std::string json) {
  if (std::ranges::all_of(json, [](char c) { return static_cast<unsigned char>(c) < 0x7f; })) return json;
  std::string escaped;
  for (std::string_view rest = json; !rest.empty();) {
    const Control control = leading_control(rest);
    if (control.code < 0x20) {
      escaped.push_back(rest.front());
      rest.remove_prefix(1);
    } else {
      escaped += fmt::format("\\u{:04x}", control.code);
      rest.remove_prefix(control.size);
    }
  }
  return escaped;
}

}  // namespace zef
