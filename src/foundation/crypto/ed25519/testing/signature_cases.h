// Random signatures of the kinds where implementations of Ed25519 disagree, from a seed: half of them valid, the others
// wrong in one place, of small order in A or R, or with encodings that are not canonical.
#pragma once

#include <random>
#include <vector>

#include "crypto/verify.h"

namespace zef::crypto::ed25519 {

struct SignatureCase {
  const char* kind;
  PublicKey key;
  Signature signature;
  Bytes message;

  [[nodiscard]] SignedItem item() const { return {key, message, signature}; }
  // What crypto_sign_verify_detached says.
  [[nodiscard]] bool is_valid() const;
};

class SignatureCases {
 public:
  explicit SignatureCases(std::uint64_t seed) : random_(seed) {}

  SignatureCase next();
  std::vector<SignatureCase> next(std::size_t count);
  std::uint64_t below(std::uint64_t limit) { return random_() % limit; }

 private:
  using Bytes32 = std::array<std::uint8_t, 32>;

  void fill(std::span<std::uint8_t> bytes);
  void flip_bit(std::span<std::uint8_t> bytes);
  Bytes32 scalar();
  Bytes32 odd_encoding();
  void sign_with_torsion(SignatureCase& result, bool has_key, bool has_nonce, bool holds);

  std::mt19937_64 random_;
};

std::vector<SignedItem> items_of(const std::vector<SignatureCase>& cases);

}  // namespace zef::crypto::ed25519
