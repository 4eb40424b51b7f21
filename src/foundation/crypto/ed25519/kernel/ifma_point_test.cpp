#include "crypto/ed25519/kernel/encoding.h"

#include <sodium.h>

#include "crypto/ed25519/testing/field_reference.h"
#include "crypto/ed25519/testing/ifma_fixture.h"

namespace zef::crypto::ed25519::ifma {
namespace {

// The largest values that the limbs of an element, or the columns of a sum, can have. The functions below follow those
// of kernel/ifma_field.h and check on their way that nothing gets too large for 64 bits, or negative.
using Largest = std::array<unsigned __int128, 5>;

constexpr unsigned __int128 one_wide = 1;
constexpr Largest tight{limb_max, limb_max, limb_max, limb_max, limb_max + (1 << 13)};

Largest all(unsigned __int128 largest) { return {largest, largest, largest, largest, largest}; }
const Largest carried = all(limb_max + (1 << 17));
const Largest negated = all(2 * limb_max);  // 2p - a, see negate

Largest product(const Largest& a, const Largest& b) {
  std::array<unsigned __int128, 11> columns{};
  for (std::size_t i = 0; i < 5; ++i)
    for (std::size_t j = 0; j < 5; ++j) {
      EXPECT_LT(a[i], one_wide << 52);
      EXPECT_LT(b[j], one_wide << 52);
      columns[i + j] += std::min(a[i] * b[j], (one_wide << 52) - 1);
      columns[i + j + 1] += 2 * (a[i] * b[j] >> 52);
    }
  Largest result;
  for (std::size_t i = 0; i < 5; ++i) {
    result[i] = columns[i] + 19 * columns[i + 5];
    EXPECT_LT(result[i], one_wide << 63);
  }
  return result;
}

Largest squared(const Largest& a) {
  for (std::size_t i = 0; i < 4; ++i) EXPECT_LT(2 * a[i], one_wide << 52) << "it is doubled before it is multiplied";
  return product(a, a);
}

Largest sum(const Largest& a, const Largest& b) {
  Largest result;
  for (std::size_t i = 0; i < 5; ++i) result[i] = a[i] + b[i];
  return result;
}

Largest difference(const Largest& a, const Largest& b, int multiple = 10) {
  Largest result;
  for (std::size_t i = 0; i < 5; ++i) {
    const unsigned __int128 added = one_wide * (i == 0 ? limb_max - 18 : limb_max) << multiple;
    EXPECT_GE(added, b[i]) << "a column may become negative";
    result[i] = a[i] + added;
  }
  return result;
}

void expect_carry(const Largest& columns) {
  for (std::size_t i = 0; i < 5; ++i) {
    EXPECT_LT(columns[i], one_wide << 64);
    const unsigned __int128 from_below = i == 0 ? 19 * (columns[4] >> 51) : columns[i - 1] >> 51;
    EXPECT_LE(limb_max + from_below, carried[i]);
  }
}

void expect_carry_tight(const Largest& columns) {
  unsigned __int128 rest = columns[0] + 19 * (columns[4] >> 51);
  for (std::size_t i = 1; i < 5; ++i) {
    EXPECT_LT(rest, one_wide << 64);
    rest = (rest >> 51) + (i < 4 ? columns[i] : limb_max);
  }
  EXPECT_LE(rest, tight[4]);
}

// What each operation on points leaves for the next one stays within the bounds that the next one starts from.
TEST(IfmaPointBounds, hold_from_each_operation_to_the_next) {
  // to_double and to_augend
  const Largest coordinate = product(carried, carried);
  expect_carry(coordinate);
  expect_carry_tight(coordinate);
  expect_carry(difference(coordinate, coordinate));
  expect_carry(sum(coordinate, coordinate));
  expect_carry_tight(sum(coordinate, coordinate));
  expect_carry_tight(difference(carried, carried));
  expect_carry_tight(sum(carried, carried));

  // twice
  const Largest square = squared(tight);
  const Largest h = sum(square, square);
  const Largest g = difference(square, square);
  expect_carry(h);
  expect_carry(g);
  expect_carry(difference(square, h));
  expect_carry(difference(sum(square, square), g, 11));

  // additions
  const Largest t = product(carried, negated);
  for (const Largest& z : {product(carried, carried), sum(carried, carried)}) {
    expect_carry(difference(z, t));
    expect_carry(sum(z, t));
  }
}

// A lane of a spread point holds any one of the values below.
TEST(IfmaPointBounds, hold_for_a_point_spread_over_lanes) {
  const Largest products = product(carried, negated);
  const Largest either_sign = difference(all(0), products);
  const Largest sums = sum(products, either_sign);
  expect_carry(sums);                        // to_augend and add_to
  expect_carry(difference(sums, sums, 11));  // double_times
  expect_carry_tight(products);              // addend_of
}

class IfmaPoint : public IfmaTest {};

ZEF_KERNEL_FUNCTIONS_BEGIN

// x^2 (d y^2 + 1) = y^2 - 1
bool is_on_curve(const Limbs51& x, const Limbs51& y) {
  const Limbs51 xx = reference::multiply(x, x);
  const Limbs51 yy = reference::multiply(y, y);
  return reference::multiply(xx, reference::add(reference::multiply(curve_d, yy), {1})) ==
         reference::add(yy, reference::negate({1}));
}

TEST_F(IfmaPoint, decodes_what_libsodium_decodes) {
  int decoded = 0;
  for (int round = 0; round < 50; ++round) {
    std::array<Encoded, 2> encoded;
    for (Encoded& one : encoded) {
      for (Lanes& limb : one.y.limb) assign(limb, extreme_numbers(random_, limb_max));
      one.y = from_limbs(canonical_limbs(one.y));
      one.x_is_odd = static_cast<Mask>(random_());
    }
    std::array<AffinePoint, 2> points;
    const std::array<Mask, 2> on_curve = decode(encoded, points);
    for (std::size_t i = 0; i < 2; ++i)
      for (std::size_t lane = 0; lane < lane_count; ++lane) {
        const Limbs51 y = lane_of(encoded[i].y.limb, lane);
        const Limbs51 x = reference::reduce(lane_of(points[i].x.limb, lane));
        const bool x_is_odd = encoded[i].x_is_odd >> lane & 1;
        std::array<std::uint8_t, 32> bytes = reference::to_bytes(y);
        const std::array<std::uint8_t, 32> neutral{1};
        bytes[31] |= static_cast<std::uint8_t>(x_is_odd << 7);
        const bool expected = crypto_core_ed25519_add(bytes.data(), bytes.data(), neutral.data()) == 0;
        ASSERT_EQ((on_curve[i] >> lane & 1) != 0, expected);
        if (!expected) continue;
        ++decoded;
        EXPECT_TRUE(is_on_curve(x, y));
        if (x != Limbs51{}) EXPECT_EQ(x[0] % 2, x_is_odd ? 1U : 0U);
        EXPECT_EQ(reference::reduce(lane_of(points[i].y.limb, lane)), y);
      }
  }
  EXPECT_GT(decoded, 200);
}

ZEF_KERNEL_FUNCTIONS_END

}  // namespace
}  // namespace zef::crypto::ed25519::ifma
