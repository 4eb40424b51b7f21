// The characters with which untrusted text could end a line, steer a terminal or reorder what is displayed: the C0 and
// C1 controls, DEL, the line and paragraph separators, and the bidirectional controls. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace zef {

struct Control {
  std::uint32_t code = 0;
  std::size_t size = 0;  // in bytes of UTF-8; 0: there is none
};
[[nodiscard]] Control leading_control(std::string_view text);

// The same JSON value, with such characters written as \uXXXX. JSON itself requires that only of the C0 controls, which
// are left alone here.
[[nodiscard]] std::string escape_json_controls(std::string json);

}  // namespace zef
