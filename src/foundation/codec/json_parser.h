// Parsing of JSON whose meaning must not depend on the reader. RFC 8259 leaves open which value of a repeated name counts,
// so a proxy or a person may see another one than parse_json(text), which keeps the last. Pure; any thread.
#pragma once

#include "codec/json.h"

namespace zef::codec {

enum class RepeatedNames {
  keep_last,
  refuse_different,  // a repetition with an equal value is unambiguous
  refuse,
};

// As parse_json(text). The rule holds for each object at any depth, and the error quotes the name.
[[nodiscard]] std::expected<Json, std::string> parse_json(std::string_view text, RepeatedNames repeated);

// A parsed text can take 30 times its size. Call this first for a large file. It refuses a text whose values would take more
// than 1 MiB plus `bytes_per_byte` times its size, or that has no string in 64 KiB. A value counts as 16 bytes, and a string,
// a name, an array or an object as 48 more. A text with a string of over 64 KiB must be valid JSON, and that string
// a hexadecimal value.
[[nodiscard]] std::expected<void, std::string> check_json_density(std::string_view text, std::size_t bytes_per_byte);

}  // namespace zef::codec
