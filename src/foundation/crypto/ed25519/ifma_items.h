// What the accept rule asks of the bytes of eight keys and signatures, before any point is computed.
#pragma once

#include "crypto/ed25519/ifma_point.h"
#include "crypto/ed25519/ifma_scalar.h"
#include "crypto/ed25519/ifma_sha512.h"

namespace zef::crypto::ed25519::ifma {

// An encoded point apart: y and the sign of x. Lanes where y is p or more, or belongs to a point of small order, are
// cleared in `valid`.
Encoded take_apart(Encoding encoding, Mask& valid);

struct Challenge {
  Encoding r;  // the first half of the signature
  Scalar s;    // the second half
  Scalar h;    // SHA-512(R || A || message) modulo L
  Mask s_is_canonical;
};
Challenge read_challenge(const Items& items);

// Eight items from `first` on. Where fewer are left, the last one fills the other lanes.
template <class Item>
std::array<const Item*, lane_count> take_eight(std::span<const Item> items, std::size_t first) {
  std::array<const Item*, lane_count> eight;
  for (std::size_t lane = 0; lane < lane_count; ++lane) eight[lane] = &items[std::min(first + lane, items.size() - 1)];
  return eight;
}
// The reverse: answers for the lanes that there are items for.
inline void give_back(Mask valid, std::span<std::uint8_t> results, std::size_t first) {
  for (std::size_t i = first; i < std::min(first + lane_count, results.size()); ++i)
    results[i] = valid >> (i - first) & 1;
}

}  // namespace zef::crypto::ed25519::ifma
