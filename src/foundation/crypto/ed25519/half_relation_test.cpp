#include "crypto/ed25519/half_relation.h"

#include <gtest/gtest.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <bit>
#include <random>

namespace zef::crypto::ed25519 {
namespace {

using PointBytes = std::array<std::uint8_t, 32>;

PointBytes little_endian(const Words64& words) {
  PointBytes bytes;
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<std::uint8_t>(words[i / 8] >> (8 * (i % 8)));
  return bytes;
}

int bit_length(const Words64& x) {
  for (std::size_t i = 4; i-- > 0;)
    if (x[i] != 0) return static_cast<int>(64 * i) + static_cast<int>(std::bit_width(x[i]));
  return 0;
}

// u = v h modulo L, and modulo 8: as L is odd, that is modulo 8L.
void expect_relation(const Words64& h) {
  const HalfRelation relation = half_relation(h);
  EXPECT_EQ(relation.v[0] % 2, 1U);
  EXPECT_LT(bit_length(relation.v), 253) << "below L";
  const std::uint64_t u_low = relation.u_is_negative ? 0 - relation.u[0] : relation.u[0];
  EXPECT_EQ(u_low % 8, relation.v[0] * h[0] % 8);

  const PointBytes v = little_endian(relation.v);
  PointBytes product;
  crypto_core_ed25519_scalar_mul(product.data(), v.data(), little_endian(h).data());
  std::array<std::uint8_t, 64> wide{};
  std::ranges::copy(little_endian(relation.u), wide.begin());
  PointBytes u;
  crypto_core_ed25519_scalar_reduce(u.data(), wide.data());
  if (relation.u_is_negative) crypto_core_ed25519_scalar_negate(u.data(), u.data());
  EXPECT_EQ(u, product);
}

int length_of(const Words64& h) {
  const HalfRelation relation = half_relation(h);
  return std::max(bit_length(relation.u), bit_length(relation.v));
}

TEST(HalfRelation, holds_and_is_short) {
  std::mt19937_64 random(1);
  double sum = 0;
  constexpr int count = 5000;
  for (int i = 0; i < count; ++i) {
    const Words64 h = {random(), random(), random(), random() >> 4};
    expect_relation(h);
    ASSERT_LE(length_of(h), 150);
    sum += length_of(h);
  }
  EXPECT_LT(sum / count, 128);
}

TEST(HalfRelation, holds_for_special_hashes) {
  expect_relation({});
  Words64 below_order = group_order;
  for (int i = 1; i < 20; ++i) {
    --below_order[0];
    expect_relation(below_order);
    expect_relation({static_cast<std::uint64_t>(i)});
    expect_relation({0, 0, static_cast<std::uint64_t>(i)});
  }
  for (std::size_t bit = 0; bit < 252; ++bit) {
    Words64 power{};
    power[bit / 64] = std::uint64_t{1} << bit % 64;
    expect_relation(power);
    for (std::size_t i = 0; i < bit / 64; ++i) power[i] = ~std::uint64_t{0};
    expect_relation(power);
  }
  // Simple fractions of 8L: the remainders become short at once.
  for (std::uint64_t divisor = 9; divisor < 2000; ++divisor) {
    Words64 quotient;
    unsigned __int128 rest = 0;
    for (std::size_t i = 4; i-- > 0;) {
      const std::uint64_t below = i > 0 ? group_order[i - 1] >> 61 : 0;
      rest = rest << 64 | (group_order[i] << 3 | below);
      quotient[i] = static_cast<std::uint64_t>(rest / divisor);
      rest %= divisor;
    }
    expect_relation(quotient);
  }
}

}  // namespace
}  // namespace zef::crypto::ed25519
