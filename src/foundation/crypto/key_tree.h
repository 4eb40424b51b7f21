// Ed25519 keys from one seed by SLIP-0010: a tree whose every node is a private key and a chain code, of 32 bytes each.
// All steps are hardened, so no key reveals anything about another one.
#pragma once

#include "crypto/keys.h"

namespace zef::crypto {

class KeyNode {
 public:
  [[nodiscard]] static KeyNode master(ByteView seed);
  // Index 5 is 5' in a path; below 2^31.
  [[nodiscard]] KeyNode child(std::uint32_t index) const;

  [[nodiscard]] SigningKey key() const { return SigningKey::from_seed(private_key()); }
  [[nodiscard]] ByteView private_key() const { return both_.view().first(32); }
  [[nodiscard]] ByteView chain_code() const { return both_.view().last(32); }

 private:
  explicit KeyNode(SecretBytes both) : both_(std::move(both)) {}
  SecretBytes both_;
};

}  // namespace zef::crypto
