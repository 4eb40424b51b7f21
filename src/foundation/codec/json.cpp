#include "codec/json.h"

#include <fmt/core.h>

#include "base/controls.h"

namespace zef::codec {

std::string detail::in_words(const JsonError& error) {
  const std::size_t colon = error.message.find(": ");
  std::string location;
  for (std::string path = error.message.substr(0, colon); !path.empty();) {
    const std::size_t last = path.find_last_of(".[");
    const std::string step = path.substr(last + 1);
    if (!location.empty()) location += " of ";
    location += path[last] == '[' ? "entry " + std::to_string(std::stoull(step) + 1) : "'" + step + "'";
    path.resize(last);
  }
  return location + error.message.substr(location.empty() ? colon + 2 : colon);
}

std::string json_line(const Json& json) {
  return escape_json_controls(json.dump(-1, ' ', false, Json::error_handler_t::replace));
}

std::string to_decimal(__int128 value) { return fmt::format("{}", value); }

std::optional<__int128> parse_decimal(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  if (text.empty()) return std::nullopt;
  const unsigned __int128 limit = (static_cast<unsigned __int128>(1) << 127) - (negative ? 0 : 1);
  unsigned __int128 value = 0;
  for (const char c : text) {
    if (c < '0' || c > '9') return std::nullopt;
    const auto digit = static_cast<unsigned>(c - '0');
    if (value > (limit - digit) / 10) return std::nullopt;
    value = value * 10 + digit;
  }
  return static_cast<__int128>(negative ? -value : value);
}

}  // namespace zef::codec

template class nlohmann::basic_json<nlohmann::ordered_map>;
