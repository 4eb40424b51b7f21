#include "crypto/ed25519/testing/field_reference.h"

namespace zef::crypto::ed25519::reference {
namespace {

using Wide = unsigned __int128;

constexpr std::uint64_t limb_max = (std::uint64_t{1} << 51) - 1;

// Carries round and round until all limbs are below 2^51, and then subtracts p if it can.
Limbs51 reduce(std::array<Wide, 5> limbs) {
  for (int round = 0; round < 4; ++round)
    for (std::size_t i = 0; i < 5; ++i) {
      const Wide carried = limbs[i] >> 51;
      limbs[i] &= limb_max;
      limbs[(i + 1) % 5] += i == 4 ? 19 * carried : carried;
    }
  Limbs51 result;
  for (std::size_t i = 0; i < 5; ++i) result[i] = static_cast<std::uint64_t>(limbs[i]);
  const bool is_large = result[0] >= limb_max - 18 && result[1] == limb_max && result[2] == limb_max &&
                        result[3] == limb_max && result[4] == limb_max;
  return is_large ? Limbs51{result[0] - (limb_max - 18)} : result;
}

}  // namespace

Limbs51 reduce(const Limbs51& a) { return add(a, {}); }

Limbs51 add(const Limbs51& a, const Limbs51& b) {
  std::array<Wide, 5> sum;
  for (std::size_t i = 0; i < 5; ++i) sum[i] = Wide{a[i]} + b[i];
  return reduce(sum);
}

Limbs51 negate(const Limbs51& a) {
  const Limbs51 reduced = reduce(a);
  Limbs51 result;
  for (std::size_t i = 0; i < 5; ++i) result[i] = (i == 0 ? limb_max - 18 : limb_max) * 2 - reduced[i];
  return reduce(result);
}

Limbs51 multiply(const Limbs51& a, const Limbs51& b) {
  const Limbs51 x = reduce(a);
  const Limbs51 y = reduce(b);
  std::array<Wide, 5> product{};
  for (std::size_t i = 0; i < 5; ++i)
    for (std::size_t j = 0; j < 5; ++j) product[(i + j) % 5] += Wide{x[i]} * y[j] * (i + j < 5 ? 1 : 19);
  return reduce(product);
}

// The bits of 2^twos - minus, from the highest on.
Limbs51 power(const Limbs51& a, int twos, std::uint32_t minus) {
  Limbs51 result{1};
  for (int bit = twos - 1; bit >= 0; --bit) {
    result = multiply(result, result);
    // 2^twos - minus = (2^twos - 1) - (minus - 1): all ones, without the ones of minus - 1
    const bool is_set = bit >= 32 || ((minus - 1) >> bit & 1) == 0;
    if (is_set) result = multiply(result, a);
  }
  return result;
}

Limbs51 invert(const Limbs51& a) { return power(a, 255, 21); }

std::array<std::uint8_t, 32> to_bytes(const Limbs51& a) {
  std::array<std::uint8_t, 32> bytes{};
  for (std::size_t bit = 0; bit < 255; ++bit)
    bytes[bit / 8] |= static_cast<std::uint8_t>((a[bit / 51] >> bit % 51 & 1) << bit % 8);
  return bytes;
}

}  // namespace zef::crypto::ed25519::reference
