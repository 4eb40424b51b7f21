// Arithmetic modulo the order L of the base point, eight numbers at a time.
#pragma once

#include "crypto/ed25519/ifma_lanes.h"

namespace zef::crypto::ed25519::ifma {

using Scalar = std::array<Lanes, 5>;  // sum of limb[i] * 2^(52 i), each limb below 2^52

// A number of 512 bits, in words of 64, modulo L.
Scalar reduce(const std::array<Lanes, 8>& words);
// a * b modulo L, for a * b < 2^512.
Scalar multiply_modulo_order(const Scalar& a, const Scalar& b);

// u = v h modulo 8L, where v is odd, 0 < v < L, and both are about half as long as h.
struct Relation {
  Scalar u, v;
  Mask u_is_negative;  // Scalar u holds |u|
  double size;         // |u| and v are at most this, in all lanes
};
// h < L. Lanes of `full_length` get (h, 1), which is such a relation too, but for its length. So does a lane where the
// search for a short one fails; chance practically never brings that about.
Relation find_relation(const Scalar& h, Mask full_length = 0);

}  // namespace zef::crypto::ed25519::ifma
