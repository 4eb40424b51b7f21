#include "crypto/ed25519/testing/signature_cases.h"

#include <sodium.h>

#include <algorithm>

#include "base/check.h"
#include "crypto/ed25519/constants.h"

namespace zef::crypto::ed25519 {
namespace {

using Bytes32 = std::array<std::uint8_t, 32>;

constexpr Bytes32 neutral{0x01};

// The multiples of a point of order 8.
const std::array<Bytes32, 8>& small_order_points() {
  static const std::array<Bytes32, 8> points = [] {
    std::array<Bytes32, 8> result;
    result[0] = neutral;
    Bytes32 generator;
    std::memcpy(generator.data(), small_order_y[2].data(), generator.size());
    for (std::size_t i = 1; i < result.size(); ++i)
      ZEF_CHECK(crypto_core_ed25519_add(result[i].data(), result[i - 1].data(), generator.data()) == 0);
    return result;
  }();
  return points;
}

Bytes32 order_bytes() {
  Bytes32 bytes;
  std::memcpy(bytes.data(), group_order.data(), bytes.size());
  return bytes;
}

// scalar * B + torsion
Bytes32 point(const Bytes32& scalar, const Bytes32& torsion) {
  if (scalar == Bytes32{}) return torsion;
  Bytes32 honest;
  Bytes32 sum;
  ZEF_CHECK(crypto_scalarmult_ed25519_base_noclamp(honest.data(), scalar.data()) == 0);
  ZEF_CHECK(crypto_core_ed25519_add(sum.data(), honest.data(), torsion.data()) == 0);
  return sum;
}

// SHA-512(R || A || message) modulo L
Bytes32 challenge(const SignatureCase& signed_case) {
  crypto_hash_sha512_state state;
  std::array<std::uint8_t, 64> hash;
  Bytes32 h;
  crypto_hash_sha512_init(&state);
  crypto_hash_sha512_update(&state, signed_case.signature.bytes.data(), 32);
  crypto_hash_sha512_update(&state, signed_case.key.bytes.data(), 32);
  crypto_hash_sha512_update(&state, signed_case.message.data(), signed_case.message.size());
  crypto_hash_sha512_final(&state, hash.data());
  crypto_core_ed25519_scalar_reduce(h.data(), hash.data());
  return h;
}

void set_r(Signature& signature, const Bytes32& r) { std::ranges::copy(r, signature.bytes.begin()); }
void set_s(Signature& signature, const Bytes32& s) { std::ranges::copy(s, signature.bytes.begin() + 32); }

}  // namespace

bool SignatureCase::is_valid() const {
  return crypto_sign_verify_detached(signature.bytes.data(), message.data(), message.size(), key.bytes.data()) == 0;
}

void SignatureCases::fill(std::span<std::uint8_t> bytes) {
  for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(random_());
}

void SignatureCases::flip_bit(std::span<std::uint8_t> bytes) {
  if (!bytes.empty()) bytes[below(bytes.size())] ^= static_cast<std::uint8_t>(1U << below(8));
}

Bytes32 SignatureCases::scalar() {
  std::array<std::uint8_t, 64> wide;
  fill(wide);
  Bytes32 result;
  crypto_core_ed25519_scalar_reduce(result.data(), wide.data());
  return result;
}

// Near 0 or p, on both sides of what is canonical.
Bytes32 SignatureCases::odd_encoding() {
  Bytes32 bytes{};
  if (below(3) == 0) {
    bytes[0] = static_cast<std::uint8_t>(below(24));
  } else {
    bytes.fill(0xff);
    bytes[0] = static_cast<std::uint8_t>(0xff - below(43));  // p ends in 0xed
    bytes[31] = 0x7f;
  }
  if (below(2) == 0) bytes[31] |= 0x80;
  return bytes;
}

// A = aB + T and R = rB + U with T and U of small order, s = r + ha: the equation holds exactly if hT + U = 0.
void SignatureCases::sign_with_torsion(SignatureCase& result, bool has_key, bool has_nonce, bool holds) {
  const std::uint64_t key_torsion = below(8);
  const std::uint64_t nonce_torsion = below(8);
  const Bytes32 a = has_key ? scalar() : Bytes32{};
  result.key.bytes = point(a, small_order_points()[key_torsion]);
  for (int attempt = 0; attempt < 200; ++attempt) {
    const Bytes32 r = has_nonce ? scalar() : Bytes32{};
    set_r(result.signature, point(r, small_order_points()[nonce_torsion]));
    result.message.resize(below(200));
    fill(result.message);
    const Bytes32 h = challenge(result);
    Bytes32 s;
    crypto_core_ed25519_scalar_mul(s.data(), h.data(), a.data());
    crypto_core_ed25519_scalar_add(s.data(), s.data(), r.data());
    set_s(result.signature, s);
    if (!holds || (h[0] * key_torsion + nonce_torsion) % 8 == 0) return;
  }
}

SignatureCase SignatureCases::next() {
  SignatureCase result{.kind = "valid", .key = {}, .signature = {}, .message = {}};
  Bytes32 seed;
  std::array<std::uint8_t, crypto_sign_SECRETKEYBYTES> secret;
  fill(seed);
  crypto_sign_seed_keypair(result.key.bytes.data(), secret.data(), seed.data());
  result.message.resize(below(8) == 0 ? below(3000) : below(300));
  fill(result.message);
  crypto_sign_detached(result.signature.bytes.data(), nullptr, result.message.data(), result.message.size(),
                       secret.data());

  const std::span<std::uint8_t, 64> signature(result.signature.bytes);
  const auto alter = [&](const char* kind) { result.kind = kind; };
  switch (below(24)) {
    case 0:
      alter("a bit of the signature flipped");
      flip_bit(signature);
      break;
    case 1:
      alter("a bit of the key flipped");
      flip_bit(result.key.bytes);
      break;
    case 2:
      alter("a bit of the message flipped");
      flip_bit(result.message);
      break;
    case 3: {
      alter("s + L");
      const Bytes32 order = order_bytes();
      unsigned carried = 0;
      for (std::size_t i = 0; i < 32; ++i) {
        carried += signature[32 + i] + order[i];
        signature[32 + i] = static_cast<std::uint8_t>(carried);
        carried >>= 8;
      }
      break;
    }
    case 4:
      alter("s of 0, 1, L - 1 or L");
      set_s(result.signature, below(2) == 0 ? Bytes32{} : order_bytes());
      signature[32] ^= static_cast<std::uint8_t>(below(2));
      break;
    case 5:
      alter("torsion in A and R");
      sign_with_torsion(result, true, true, false);
      break;
    case 6:
    case 7:
    case 8:
    case 9:
      alter("torsion in A and R, the equation holds");
      sign_with_torsion(result, true, true, true);
      break;
    case 10:
      alter("R of small order, the equation holds");
      sign_with_torsion(result, true, false, true);
      break;
    case 11:
      alter("A of small order, the equation holds");
      sign_with_torsion(result, false, true, true);
      break;
    case 12:
      alter("R near 0 or p");
      set_r(result.signature, odd_encoding());
      break;
    case 13:
      alter("A near 0 or p");
      result.key.bytes = odd_encoding();
      break;
    case 14:
      alter("any R");
      fill(signature.first(32));
      break;
    case 15:
      alter("any A");
      fill(result.key.bytes);
      break;
    case 16:
      alter("A of small order with either sign");
      result.key.bytes = small_order_points()[below(8)];
      if (below(2) == 0) result.key.bytes[31] ^= 0x80;
      break;
    default: break;  // stays valid
  }
  return result;
}

std::vector<SignatureCase> SignatureCases::next(std::size_t count) {
  std::vector<SignatureCase> cases;
  for (std::size_t i = 0; i < count; ++i) cases.push_back(next());
  return cases;
}

std::vector<SignedItem> items_of(const std::vector<SignatureCase>& cases) {
  std::vector<SignedItem> items;
  for (const SignatureCase& one : cases) items.push_back(one.item());
  return items;
}

}  // namespace zef::crypto::ed25519
