// Arithmetic modulo p = 2^255 - 19 written to be obviously right: what the vector paths and constants.h are tested
// with.
#pragma once

#include "crypto/ed25519/constants.h"

namespace zef::crypto::ed25519::reference {

// Results are below p, in limbs below 2^51. Arguments may have any limbs.
Limbs51 reduce(const Limbs51& a);
Limbs51 add(const Limbs51& a, const Limbs51& b);
Limbs51 negate(const Limbs51& a);
Limbs51 multiply(const Limbs51& a, const Limbs51& b);
// a^(2^twos - minus), for twos > 1 and minus > 0 below 2^31
Limbs51 power(const Limbs51& a, int twos, std::uint32_t minus);
Limbs51 invert(const Limbs51& a);
// 32 bytes as Ed25519 encodes a field element, for a below p
std::array<std::uint8_t, 32> to_bytes(const Limbs51& a);

}  // namespace zef::crypto::ed25519::reference
