#include "protocol/checked_key.h"

#include <algorithm>

#include "codec/text.h"
#include "protocol/check_characters.h"

namespace zef::protocol {
namespace {

constexpr std::size_t key_digits = 64;

std::string key_check(const PublicKey& key) {
  Bytes message = to_bytes(std::string_view("Key::"));
  append(message, key.view());
  return check_characters_of(message);
}

// Word processors replace the hyphen with a dash.
bool is_hyphen(std::uint32_t code) { return code == '-' || (code >= 0x2010 && code <= 0x2015) || code == 0x2212; }

bool resembles_checked_key(std::string_view text) {
  constexpr std::ptrdiff_t hex_digits_min = 48;
  const auto is_hex = [](char c) { return std::string_view("0123456789abcdefABCDEF").contains(c); };
  return text.size() >= key_digits + 2 && text.find_first_of("./") == std::string_view::npos &&
         std::ranges::count_if(text, is_hex) >= hex_digits_min;
}

}  // namespace

std::string checked_key(const PublicKey& key) { return key.hex() + '-' + key_check(key); }

std::string_view describe(KeyError error) {
  return error == KeyError::mistyped
             ? "the key has a typing error, because it does not match its check characters; copy it again"
             : "a public key is 64 hexadecimal digits, which a hyphen and four check characters may follow";
}

std::expected<WrittenKey, KeyError> read_key(std::string_view text) {
  const auto key = PublicKey::parse_hex(text.substr(0, key_digits));
  if (key && text.size() == key_digits) return WrittenKey{*key, false};
  if (key)
    if (const auto next = codec::first_character(as_bytes(text.substr(key_digits))); is_hyphen(next.code)) {
      if (read_check_characters(text.substr(key_digits + next.size)) == key_check(*key)) return WrittenKey{*key, true};
      if (!text.contains('.')) return std::unexpected(KeyError::mistyped);
    }
  return std::unexpected(resembles_checked_key(text) ? KeyError::mistyped : KeyError::malformed);
}

}  // namespace zef::protocol
