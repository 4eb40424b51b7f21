// Reads the JSON responses of cloud key services.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace zef::signer {

// The string member of that name, or "".
[[nodiscard]] inline std::string text_of(const nlohmann::json& json, const char* name) {
  return json.is_object() && json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
}

}  // namespace zef::signer
