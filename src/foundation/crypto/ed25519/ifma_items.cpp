#include "crypto/ed25519/ifma_items.h"

namespace zef::crypto::ed25519::ifma {
namespace {

constexpr Words64 field_prime{0xffffffffffffffed, 0xffffffffffffffff, 0xffffffffffffffff, 0x7fffffffffffffff};

ZEF_IFMA_FUNCTIONS_BEGIN

Mask are_below(const Encoding& numbers, const Words64& limit) {
  Mask below = 0;
  for (std::size_t i = 0; i < 4; ++i) {  // higher words overrule lower ones
    const Lanes word = broadcast(limit[i]);
    below = static_cast<Mask>(ifma::are_below(numbers[i], word) | (are_equal(numbers[i], word) & below));
  }
  return below;
}

Mask are_equal(const Encoding& numbers, const Words64& other) {
  Mask equal = all_lanes;
  for (std::size_t i = 0; i < 4; ++i) equal &= ifma::are_equal(numbers[i], broadcast(other[i]));
  return equal;
}

}  // namespace

Encoded take_apart(Encoding encoding, Mask& valid) {
  const Mask x_is_odd = are_negative(encoding[3]);
  encoding[3] &= ~std::uint64_t{0} >> 1;
  valid &= are_below(encoding, field_prime);
  for (const Words64& y : small_order_y) valid &= static_cast<Mask>(~are_equal(encoding, y));
  return {{{regroup<64, 51, 5>(encoding)}}, x_is_odd};
}

Challenge read_challenge(const Items& items) {
  Rows signatures;
  for (std::size_t lane = 0; lane < lane_count; ++lane) signatures[lane] = items[lane]->signature.bytes.data();
  const Encoding s = load_four(signatures, 4);
  return {.r = load_four(signatures, 0),
          .s = regroup<64, 52, 5>(s),
          .h = reduce(hash(items)),
          .s_is_canonical = are_below(s, group_order)};
}

ZEF_IFMA_FUNCTIONS_END

}  // namespace zef::crypto::ed25519::ifma
