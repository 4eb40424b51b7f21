#include "protocol/check_characters.h"

#include "base/text.h"
#include "crypto/sha256.h"

namespace zef::protocol {
namespace {

constexpr std::string_view check_alphabet = "0123456789abcdefghjkmnpqrstvwxyz";

}  // namespace

std::string check_characters_of(ByteView message) {
  const crypto::Hash hash = crypto::sha256(message);
  const unsigned bits = (unsigned{hash.bytes[0]} << 12U) | (unsigned{hash.bytes[1]} << 4U) | (hash.bytes[2] >> 4U);
  std::string check;
  for (const unsigned shift : {15U, 10U, 5U, 0U}) check += check_alphabet[(bits >> shift) & 31U];
  return check;
}

std::optional<std::string> read_check_characters(std::string_view written) {
  if (written.size() != check_length) return std::nullopt;
  std::string check = lower(written);
  for (char& c : check) {
    if (c == 'o') c = '0';
    if (c == 'i' || c == 'l') c = '1';
  }
  return check.find_first_not_of(check_alphabet) == std::string::npos ? std::optional(check) : std::nullopt;
}

}  // namespace zef::protocol
