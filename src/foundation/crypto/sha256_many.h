// SHA-256 of many short messages at once, side by side where the processor has AVX-512.
#pragma once

#include <span>

#include "crypto/types.h"

namespace zef::crypto {

// A message in two pieces, one after the other.
struct HashInput {
  ByteView first;
  ByteView second;
};

// hashes[i] becomes the SHA-256 of inputs[i]; both spans have the same length. Messages may differ in length and come
// in any order. Any thread.
void sha256_many(std::span<const HashInput> inputs, std::span<Hash> hashes);

}  // namespace zef::crypto
