// The field of fma_arithmetic.h: its bounds by intervals, its values against plain integers.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <random>

#include "crypto/ed25519/kernel/fma_arithmetic.h"

#pragma clang attribute push(__attribute__((target("avx2,fma"))), apply_to = function)

namespace zef::crypto::ed25519::avx2 {
namespace {

using Integer = __int128;

constexpr Integer power(int exponent) { return Integer{1} << exponent; }
constexpr Integer reduced = power(50) + power(8);
constexpr Integer exact = power(53);  // integers up to here are held exactly

// ---- Bounds

// All values that a limb may take. The functions below stand in for those of the same name that work on numbers, and
// fail where a number could be rounded against the intention.
struct Interval {
  Integer low = 0, high = 0;

  static Interval up_to(Integer size) { return {-size, size}; }
  [[nodiscard]] Integer size() const { return std::max(-low, high); }
};

Interval checked(const Interval& x, const char* what) {
  if (x.size() > exact) ADD_FAILURE() << what << ": " << static_cast<double>(x.size()) / 0x1p50 << " units of 2^50";
  return x;
}

Interval operator+(const Interval& a, const Interval& b) { return checked({a.low + b.low, a.high + b.high}, "sum"); }
Interval operator-(const Interval& a, const Interval& b) {
  return checked({a.low - b.high, a.high - b.low}, "difference");
}

// Adds something of that size to a sum of products.
Interval add_rounded(Interval& sum, Integer size) {
  sum = {sum.low - size, sum.high + size};
  EXPECT_GE(sum.low, power(103)) << "the step would be finer than 2^51";
  EXPECT_LT(sum.high, power(105)) << "the step would be coarser than 2^52";
  const Integer step = sum.high < power(104) ? power(51) : power(52);
  sum = {sum.low - step / 2, sum.high + step / 2};
  return Interval::up_to(step / 2);
}
Interval add_product(Interval& sum, const Interval& a, const Interval& b) {
  return add_rounded(sum, a.size() * b.size());
}
Interval settle(Interval& sum, const Interval& rests) { return add_rounded(sum, rests.size()); }

Interval steps_since(double start, const Interval& sum) {
  const auto from = static_cast<Integer>(start);
  return checked({(sum.low - from) / power(51) - 1, (sum.high - from) / power(51) + 1}, "steps");
}

Interval split_folded(const Interval& x, const Interval& y, Interval& steps) {
  const Integer folded = x.size() + 19 * y.size();
  EXPECT_LT(folded, power(58));
  const Integer rest = power(50) + power(4);  // the sum is rounded to a multiple of 2^5 before it is to one of 2^51
  steps = Interval::up_to(folded + rest);
  checked(Interval::up_to(x.size() + rest), "folded");
  return Interval::up_to(rest);
}
Interval split(const Interval& x, Interval& steps) {
  steps = Interval::up_to(x.size() + power(50));
  return Interval::up_to(power(50));
}
template <int Weight>
Interval add_steps(const Interval& rest, const Interval& steps) {
  return checked(Interval::up_to(rest.size() + Weight * (steps.size() / power(51))), "carried");
}

}  // namespace

template <>
inline Interval start_at<Interval>(double start) {
  return {static_cast<Integer>(start), static_cast<Integer>(start)};
}

namespace {

Element<Interval> any_up_to(Integer size) {
  Element<Interval> element;
  for (Interval& limb : element.limb) limb = Interval::up_to(size);
  return element;
}

void expect_reduced(const Element<Interval>& element) {
  for (const Interval& limb : element.limb) EXPECT_LE(limb.size() - power(50), power(8));
}

void check_bounds() {
  const Element<Interval> any = any_up_to(reduced);
  expect_reduced(multiply(any, any));
  expect_reduced(square(any));
  expect_reduced(carry(any_up_to(exact)));
}

// The formulas for points carry sums of at most seven reduced elements, which the types of fma_field.h enforce.
void check_bounds_of_sums() {
  const Element<Interval> any = any_up_to(reduced);
  expect_reduced(carry(any + any + any + any - any - any - any));
}

// ---- Values

using Limbs = std::array<std::int64_t, 5>;

// Any limbs that stand for the same element modulo p give the same result.
Limbs canonical(std::array<Integer, 5> x) {
  const auto carry_round = [&x](Integer from_last) {
    for (Integer& each : x) {
      each += from_last;
      from_last = each >> 51;  // rounds down
      each -= from_last * power(51);
    }
    return from_last;
  };
  for (int round = 0; round < 5; ++round) x[0] += 19 * carry_round(0);
  const std::array<Integer, 5> before = x;
  if (carry_round(19) == 0) x = before;  // below p
  Limbs limbs;
  std::ranges::transform(x, limbs.begin(), [](Integer each) { return static_cast<std::int64_t>(each); });
  return limbs;
}

Limbs canonical(const Limbs& x) { return canonical(std::array<Integer, 5>{x[0], x[1], x[2], x[3], x[4]}); }

Limbs expected_product(const Limbs& a, const Limbs& b) {
  std::array<Integer, 5> column{};
  for (std::size_t i = 0; i < 5; ++i)
    for (std::size_t j = 0; j < 5; ++j) column[(i + j) % 5] += Integer{a[i]} * b[j] * (i + j < 5 ? 1 : 19);
  return canonical(column);
}

using FourLimbs = std::array<Limbs, 4>;

Element<Lanes> load(const FourLimbs& lanes) {
  Element<Lanes> element;
  for (std::size_t i = 0; i < 5; ++i)
    element.limb[i] = _mm256_setr_pd(static_cast<double>(lanes[0][i]), static_cast<double>(lanes[1][i]),
                                     static_cast<double>(lanes[2][i]), static_cast<double>(lanes[3][i]));
  return element;
}

FourLimbs store(const Element<Lanes>& element) {
  FourLimbs lanes;
  for (std::size_t i = 0; i < 5; ++i) {
    alignas(32) double limb[4];
    _mm256_store_pd(limb, element.limb[i]);
    for (std::size_t lane = 0; lane < 4; ++lane) lanes[lane][i] = static_cast<std::int64_t>(limb[lane]);
  }
  return lanes;
}

// The largest limbs allowed, of all signs, and any others.
FourLimbs random_limbs(std::mt19937_64& random, std::int64_t largest) {
  FourLimbs lanes;
  for (Limbs& limbs : lanes) {
    const bool is_extreme = random() % 2 == 0;
    for (std::int64_t& limb : limbs) {
      const auto below = static_cast<std::int64_t>(random() % (is_extreme ? 3 : static_cast<std::uint64_t>(largest)));
      limb = random() % 2 == 0 ? largest - below : below - largest;
    }
  }
  return lanes;
}

void expect_lanes(const Element<Lanes>& element, const FourLimbs& expected) {
  const FourLimbs lanes = store(element);
  for (std::size_t lane = 0; lane < 4; ++lane) {
    ASSERT_EQ(canonical(lanes[lane]), expected[lane]) << lane;
    for (const std::int64_t limb : lanes[lane]) ASSERT_LE(std::abs(limb), static_cast<std::int64_t>(reduced));
  }
}

void check_values() {
  std::mt19937_64 random(1);
  for (int i = 0; i < 5000; ++i) {
    const FourLimbs a = random_limbs(random, static_cast<std::int64_t>(reduced));
    const FourLimbs b = random_limbs(random, static_cast<std::int64_t>(reduced));
    const FourLimbs sum = random_limbs(random, static_cast<std::int64_t>(exact));
    FourLimbs product;
    FourLimbs squared;
    FourLimbs carried;
    for (std::size_t lane = 0; lane < 4; ++lane) {
      product[lane] = expected_product(a[lane], b[lane]);
      squared[lane] = expected_product(a[lane], a[lane]);
      carried[lane] = canonical(sum[lane]);
    }
    ASSERT_NO_FATAL_FAILURE(expect_lanes(multiply(load(a), load(b)), product));
    ASSERT_NO_FATAL_FAILURE(expect_lanes(square(load(a)), squared));
    ASSERT_NO_FATAL_FAILURE(expect_lanes(carry(load(sum)), carried));
  }
}

class Avx2Field : public testing::Test {
 protected:
  void SetUp() override {
    if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("fma"))
      GTEST_SKIP() << "this processor lacks AVX2 or FMA";
  }
};

TEST_F(Avx2Field, keeps_its_bounds) { check_bounds(); }
TEST_F(Avx2Field, keeps_its_bounds_in_the_longest_sum) { check_bounds_of_sums(); }
TEST_F(Avx2Field, agrees_with_integers) { check_values(); }

}  // namespace
}  // namespace zef::crypto::ed25519::avx2

#pragma clang attribute pop
