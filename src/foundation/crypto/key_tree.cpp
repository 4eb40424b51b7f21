#include "crypto/key_tree.h"

#include <sodium.h>

#include <array>
#include <initializer_list>

#include "base/check.h"

namespace zef::crypto {
namespace {

SecretBytes hmac_sha512(ByteView key, std::initializer_list<ByteView> message) {
  SecretBytes result(crypto_auth_hmacsha512_BYTES);
  crypto_auth_hmacsha512_state state;
  crypto_auth_hmacsha512_init(&state, key.data(), key.size());
  for (const ByteView part : message) crypto_auth_hmacsha512_update(&state, part.data(), part.size());
  crypto_auth_hmacsha512_final(&state, result.data());
  sodium_memzero(&state, sizeof state);
  return result;
}

}  // namespace

KeyNode KeyNode::master(ByteView seed) {
  return KeyNode(hmac_sha512(as_bytes(std::string_view("ed25519 seed")), {seed}));
}

KeyNode KeyNode::child(std::uint32_t index) const {
  constexpr std::uint32_t hardened = 1U << 31U;
  ZEF_CHECK(index < hardened);
  index |= hardened;
  constexpr std::array<std::uint8_t, 1> zero{};
  const std::array<std::uint8_t, 4> big_endian{
      static_cast<std::uint8_t>(index >> 24U), static_cast<std::uint8_t>(index >> 16U),
      static_cast<std::uint8_t>(index >> 8U), static_cast<std::uint8_t>(index)};
  return KeyNode(hmac_sha512(chain_code(), {zero, private_key(), big_endian}));
}

}  // namespace zef::crypto
