// Lenient access to nlohmann JSON values, ordered or not. Pure; any thread.
#pragma once

#include <string>

namespace zef::codec {

// The string member of that name, or "".
[[nodiscard]] std::string text_member(const auto& json, const char* name) {
  return json.contains(name) && json[name].is_string() ? json[name].template get<std::string>() : "";
}

}  // namespace zef::codec
