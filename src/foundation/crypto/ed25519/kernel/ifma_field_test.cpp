#include "crypto/ed25519/kernel/field.h"

#include "crypto/ed25519/testing/field_reference.h"
#include "crypto/ed25519/testing/ifma_fixture.h"

namespace zef::crypto::ed25519::ifma {
namespace {

constexpr std::uint64_t multiplier_max = (std::uint64_t{1} << 52) - 1;

class IfmaField : public IfmaTest {
 protected:
  Element any_element() {
    Element element;
    for (Lanes& limb : element.limb) assign(limb, extreme_numbers(random_, multiplier_max));
    return element;
  }
  TightElement any_tight_element() {
    TightElement element;
    for (std::size_t i = 0; i < 5; ++i)
      assign(element.limb[i], extreme_numbers(random_, limb_max + (i < 4 ? 0 : 1 << 13)));
    return element;
  }
};

ZEF_KERNEL_FUNCTIONS_BEGIN

// What each lane of both must agree on: the value, not the limbs.
#define EXPECT_VALUE(limbs, lane, expected) EXPECT_EQ(reference::reduce(lane_of(limbs, lane)), expected) << (lane)

TEST_F(IfmaField, multiplies_and_carries_like_the_reference) {
  for (int round = 0; round < 200; ++round) {
    const Element a = any_element();
    const Element b = any_element();
    const Columns product = a * b;
    const Element carried = carry(product);
    const TightElement tight = carry_tight(product);
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      const Limbs51 expected = reference::multiply(lane_of(a.limb, lane), lane_of(b.limb, lane));
      EXPECT_VALUE(product.column, lane, expected);
      EXPECT_VALUE(carried.limb, lane, expected);
      EXPECT_VALUE(tight.limb, lane, expected);
      for (std::size_t i = 0; i < 5; ++i) {
        EXPECT_LE(lane_of(product.column, lane)[i], ~std::uint64_t{0} >> 1);
        EXPECT_LE(lane_of(carried.limb, lane)[i], limb_max + (1 << 17));
        EXPECT_LE(lane_of(tight.limb, lane)[i], limb_max + (i < 4 ? 0 : 1 << 13));
      }
    }
  }
}

TEST_F(IfmaField, squares_adds_and_subtracts_like_the_reference) {
  for (int round = 0; round < 200; ++round) {
    const TightElement a = any_tight_element();
    const TightElement b = any_tight_element();
    const Columns aa = square(a);
    const Columns bb = square(b);
    const Columns sum = aa + bb;
    const Columns difference = aa - bb;
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      const Limbs51 x = lane_of(a.limb, lane);
      const Limbs51 y = lane_of(b.limb, lane);
      EXPECT_VALUE(aa.column, lane, reference::multiply(x, x));
      EXPECT_VALUE(sum.column, lane, reference::add(reference::multiply(x, x), reference::multiply(y, y)));
      EXPECT_VALUE(difference.column, lane,
                   reference::add(reference::multiply(x, x), reference::negate(reference::multiply(y, y))));
    }
  }
}

TEST_F(IfmaField, knows_the_canonical_form_and_zero) {
  const Limbs51 p{limb_max - 18, limb_max, limb_max, limb_max, limb_max};
  for (int round = 0; round < 200; ++round) {
    Element a = any_element();
    if (round % 2 == 0) {  // near p, or near 0
      for (std::size_t i = 0; i < 5; ++i) a.limb[i] = broadcast(round % 4 == 0 ? p[i] : 0);
      Lanes small;
      assign(small, extreme_numbers(random_, 3));
      a.limb[0] += small;
    }
    const std::array<Lanes, 5> result = canonical_limbs(a);
    const Mask zero = are_zero(a);
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      const Limbs51 expected = reference::reduce(lane_of(a.limb, lane));
      EXPECT_EQ(lane_of(result, lane), expected) << lane;
      EXPECT_EQ((zero >> lane & 1) != 0, expected == Limbs51{}) << lane;
    }
  }
}

TEST_F(IfmaField, inverts_and_raises_to_the_power_for_roots) {
  for (int round = 0; round < 2; ++round) {
    const TightElement a = any_tight_element();
    const TightElement b = round == 0 ? any_tight_element() : zero();
    const TightElement inverse = invert(a);
    EXPECT_EQ(are_zero(invert(choose(0x24, zero(), a))), are_zero(a) | 0x24) << "a 0 affects no other lane";
    const auto [a_power, b_power] = root_power<2>({a, b});
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      EXPECT_VALUE(inverse.limb, lane, reference::invert(lane_of(a.limb, lane)));
      EXPECT_VALUE(a_power.limb, lane, reference::power(lane_of(a.limb, lane), 252, 3));
      EXPECT_VALUE(b_power.limb, lane, reference::power(lane_of(b.limb, lane), 252, 3));
    }
  }
}

ZEF_KERNEL_FUNCTIONS_END

}  // namespace
}  // namespace zef::crypto::ed25519::ifma
