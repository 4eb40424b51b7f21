// Each number of constants.h follows from its definition.
#include "crypto/ed25519/constants.h"

#include <gtest/gtest.h>
#include <sodium.h>

#include <algorithm>
#include <cstring>

#include "crypto/ed25519/testing/field_reference.h"

namespace zef::crypto::ed25519 {
namespace {

using reference::add;
using reference::invert;
using reference::multiply;
using reference::negate;

using Bytes32 = std::array<std::uint8_t, 32>;

Bytes32 bytes_of(const Words64& words) {
  Bytes32 bytes;
  std::memcpy(bytes.data(), words.data(), bytes.size());
  return bytes;
}

Bytes32 point_sum(const Bytes32& a, const Bytes32& b) {
  Bytes32 result;
  EXPECT_EQ(crypto_core_ed25519_add(result.data(), a.data(), b.data()), 0);
  return result;
}

TEST(Constants, d_is_minus_121665_over_121666) {
  EXPECT_EQ(curve_d, multiply(negate({121665}), invert({121666})));
  EXPECT_EQ(curve_2d, add(curve_d, curve_d));
}

TEST(Constants, root_of_minus_one_is_a_power_of_two) {
  EXPECT_EQ(multiply(sqrt_minus_one, sqrt_minus_one), negate({1}));
  Limbs51 power{2};  // 2^((p - 1) / 4) = 2^(2^253 - 5)
  power = reference::power(power, 253, 5);
  EXPECT_EQ(sqrt_minus_one, power);
}

TEST(Constants, base_point_has_y_of_4_over_5_and_an_even_x) {
  EXPECT_EQ(base_y, multiply({4}, invert({5})));
  const Limbs51 xx = multiply(base_x, base_x);
  const Limbs51 yy = multiply(base_y, base_y);
  EXPECT_EQ(add(yy, negate(xx)), add({1}, multiply(curve_d, multiply(xx, yy))));
  EXPECT_EQ(base_x, reference::reduce(base_x));
  EXPECT_EQ(base_x[0] % 2, 0U);
}

TEST(Constants, group_order_is_that_of_the_base_point) {
  // 2^252 + 27742317777372353535851937790883648493
  unsigned __int128 low = 0;
  for (const char digit : std::string_view("27742317777372353535851937790883648493"))
    low = low * 10 + static_cast<unsigned>(digit - '0');
  EXPECT_EQ(group_order, (Words64{static_cast<std::uint64_t>(low), static_cast<std::uint64_t>(low >> 64), 0,
                                  std::uint64_t{1} << 60}));

  // (L - 1) B = -B. As L is prime, no smaller multiple is neutral.
  Bytes32 less = bytes_of(group_order);
  --less[0];
  Bytes32 minus_base;
  ASSERT_EQ(crypto_scalarmult_ed25519_base_noclamp(minus_base.data(), less.data()), 0);
  Bytes32 base = reference::to_bytes(base_y);
  EXPECT_EQ(point_sum(minus_base, base), Bytes32{1});
}

TEST(Constants, small_orders_are_all_multiples_of_a_point_of_order_8) {
  const Bytes32 generator = bytes_of(small_order_y[2]);
  std::vector<Bytes32> found;
  Bytes32 point = generator;
  for (int i = 1; i <= 8; ++i) {
    EXPECT_EQ(point == Bytes32{1}, i == 8) << i;
    Bytes32 y = point;
    y[31] &= 0x7f;
    if (std::ranges::find(found, y) == found.end()) found.push_back(y);
    point = point_sum(point, generator);
  }
  std::vector<Bytes32> listed;
  for (const Words64& y : small_order_y) listed.push_back(bytes_of(y));
  std::ranges::sort(found);
  std::ranges::sort(listed);
  EXPECT_EQ(found, listed);
}

}  // namespace
}  // namespace zef::crypto::ed25519
