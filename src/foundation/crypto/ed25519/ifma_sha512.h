// SHA-512 of eight signatures' R, key and message, which together give the challenge of Ed25519.
#pragma once

#include "crypto/ed25519/ifma_lanes.h"
#include "crypto/verify.h"

namespace zef::crypto::ed25519::ifma {

using Items = std::array<const SignedItem*, lane_count>;

// The digests as 512-bit numbers, the way Ed25519 reads them: sum of word[i] * 2^(64 i). Messages may differ in length.
std::array<Lanes, 8> hash(const Items& items);

}  // namespace zef::crypto::ed25519::ifma
