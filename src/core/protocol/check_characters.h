// The four check characters of addresses and keys: the first 20 bits of a SHA-256 hash, in Crockford's base 32.
// Internal; pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace zef::protocol {

inline constexpr std::size_t check_length = 4;

[[nodiscard]] std::string check_characters_of(ByteView message);
// The canonical form of check characters that are written in either case, with o for 0, and i or l for 1.
[[nodiscard]] std::optional<std::string> read_check_characters(std::string_view written);

}  // namespace zef::protocol
