// The inside of verify_avx2, for its test.
#pragma once

#include <cstdint>
#include <span>

#include "crypto/ed25519/half_relation.h"
#include "crypto/verify.h"

namespace zef::crypto::ed25519::avx2 {

using FindRelation = HalfRelation (*)(const Words64& h);

// As verify_avx2, which takes half_relation. With that, chance practically never finds a hash without a short relation.
void verify(std::span<const SignedItem> items, std::span<std::uint8_t> valid, FindRelation find_relation);

}  // namespace zef::crypto::ed25519::avx2
