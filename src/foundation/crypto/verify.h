// Ed25519 verification with exactly the accept set of docs/reference/protocol.md ("One predicate"), on every path that the
// processor has.
#pragma once

#include <span>
#include <vector>

#include "crypto/types.h"
#include "crypto/verify_path.h"

namespace zef::crypto {

struct SignedItem {
  PublicKey key;
  ByteView message;  // must outlive the call
  Signature signature;
};

[[nodiscard]] bool verify(const PublicKey& key, ByteView message, const Signature& signature);
// result[i] is whether items[i] is valid; an invalid item never affects another. Any number of items; on paths that
// take several at a time, 64 or more in a call cost least.
[[nodiscard]] std::vector<bool> verify_many(std::span<const SignedItem> items);
// The same without allocating: valid[i] becomes 1 or 0. Both spans have the same length.
void verify_many(std::span<const SignedItem> items, std::span<std::uint8_t> valid);
// All of them on this path, which the processor must have.
void verify_many(std::span<const SignedItem> items, std::span<std::uint8_t> valid, VerifyPath path);

// Whether the key decodes to a point that is not of small order, in canonical form: a key that some signature can be
// valid for.
[[nodiscard]] bool is_usable(const PublicKey& key);

}  // namespace zef::crypto
