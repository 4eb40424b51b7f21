// Checked keys: the 64 hexadecimal digits of a public key, a hyphen, and four check characters, which reveal a typing
// error (docs/reference/protocol.md, "Checked keys"). They are the same on every network, because keys are older than a
// genesis. Pure; any thread.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "protocol/types.h"

namespace zef::protocol {

[[nodiscard]] std::string checked_key(const PublicKey& key);

struct WrittenKey {
  PublicKey key;
  bool is_checked = false;
  friend bool operator==(const WrittenKey&, const WrittenKey&) = default;
};

enum class KeyError {
  malformed,  // not meant as a key, so it may be something else, such as a file name
  mistyped,
};
// Never quotes the text, which may be a secret.
[[nodiscard]] std::string_view describe(KeyError error);

// Reads a checked key, or bare hexadecimal digits.
[[nodiscard]] std::expected<WrittenKey, KeyError> read_key(std::string_view text);

}  // namespace zef::protocol
