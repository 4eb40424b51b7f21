// SHA-256 by OpenSSL, which uses the processor's SHA instructions where it has them.
#pragma once

#include "crypto/types.h"

namespace zef::crypto {

[[nodiscard]] Hash sha256(ByteView bytes);
// The hash of the two pieces one after the other, without joining them first.
[[nodiscard]] Hash sha256(ByteView first, ByteView second);

// The hash of a message that is padded to whole blocks of 64 bytes already, with all that SHA-256 puts after it: a byte
// 0x80, zeros, and its length in bits as a big-endian number of 8 bytes.
[[nodiscard]] Hash sha256_padded(ByteView blocks);
// How long these blocks are together for a message of `size` bytes.
constexpr std::size_t sha256_padded_size(std::size_t size) { return (size + 9 + 63) / 64 * 64; }

}  // namespace zef::crypto
