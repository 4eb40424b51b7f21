// The messages that a validator's key may sign: batch roots, which cover votes and account states, and public heads,
// both for its own network only.
//
// A root's contents cannot be checked (docs/operate/keys.md), but an account owner's request, another network's
// message or arbitrary text is never signed. Pure; any thread. The checks do not allocate.
#pragma once

#include "protocol/signing.h"

namespace zef::signer {

// Within the limits of AWS KMS and Google Cloud KMS.
inline constexpr std::size_t message_bytes_max = 4096;

class Allowed {
 public:
  explicit Allowed(const protocol::NetworkId& network);
  [[nodiscard]] bool contains(ByteView message) const;
  [[nodiscard]] bool is_root(ByteView message) const;

 private:
  Bytes root_prefix_;
  Bytes head_prefix_;
};

}  // namespace zef::signer
