#include "crypto/ed25519/ifma_scalar.h"

#include "crypto/ed25519/constants.h"

namespace zef::crypto::ed25519::ifma {
namespace {

constexpr std::uint64_t limb_max = (std::uint64_t{1} << 52) - 1;
constexpr std::uint64_t short_limb_max = (std::uint64_t{1} << 28) - 1;

// group_order << shift, in limbs of `Bits`.
template <int Bits, std::size_t Count>
constexpr std::array<std::uint64_t, Count> order_in_limbs(int shift) {
  std::array<std::uint64_t, Count> limbs{};
  for (int bit = 0; bit < 256; ++bit) {
    const int to = bit + shift;
    limbs[static_cast<std::size_t>(to / Bits)] |= (group_order[static_cast<std::size_t>(bit / 64)] >> bit % 64 & 1)
                                                  << to % Bits;
  }
  return limbs;
}

constexpr auto order = order_in_limbs<52, 5>(0);
constexpr auto eight_orders = order_in_limbs<28, 10>(3);
// 2^520 / L, rounded down, in limbs of 52 bits (ifma_scalar_test.cpp checks what it is for: reduce).
constexpr std::array<std::uint64_t, 6> inverse_order{0x5a30a2c131b39, 0x086329a7ed9ce, 0xfffeb2106215d,
                                                     0xfffffffffffff, 0xfffffffffffff, 0x00000000000ff};

ZEF_IFMA_FUNCTIONS_BEGIN

Lanes shift_right_signed(Lanes number, int count) { return Lanes(SignedLanes(number) >> count); }

// Barrett: the quotient x / L is estimated, at most 3 too low, from the limbs of x above 2^208 and from 2^520 / L.
Scalar reduce_limbs(const std::array<Lanes, 10>& x) {
  std::array<Lanes, 12> product{};  // without the columns below 4, which hardly matter
  for (std::size_t i = 0; i < 6; ++i)
    for (std::size_t j = i < 4 ? 4 - i : 0; j < 6; ++j) {
      product[i + j] = multiply_add_low(product[i + j], x[4 + i], broadcast(inverse_order[j]));
      product[i + j + 1] = multiply_add_high(product[i + j + 1], x[4 + i], broadcast(inverse_order[j]));
    }
  for (std::size_t i = 4; i < 11; ++i) product[i + 1] += product[i] >> 52;
  const auto quotient = [&](std::size_t i) { return product[6 + i] & limb_max; };

  std::array<Lanes, 6> multiple{};  // quotient * L, modulo 2^260
  for (std::size_t i = 0; i < 5; ++i)
    for (std::size_t j = 0; i + j < 5; ++j) {
      multiple[i + j] = multiply_add_low(multiple[i + j], quotient(i), broadcast(order[j]));
      multiple[i + j + 1] = multiply_add_high(multiple[i + j + 1], quotient(i), broadcast(order[j]));
    }
  Scalar rest;
  Lanes carried{};
  for (std::size_t i = 0; i < 5; ++i) {
    carried += x[i] - multiple[i];
    rest[i] = carried & limb_max;
    carried = shift_right_signed(carried, 52);
  }
  for (int times = 0; times < 3; ++times) {
    Scalar less;
    carried = Lanes{};
    for (std::size_t i = 0; i < 5; ++i) {
      carried += rest[i] - order[i];
      less[i] = carried & limb_max;
      carried = shift_right_signed(carried, 52);
    }
    rest = choose(are_negative(carried), rest, less);
  }
  return rest;
}

// Numbers of either sign, for the search of short relations: sum of limb[i] * 2^(28 i), where only the last limb may be
// negative and the others are below 2^28.
template <std::size_t Count>
using Signed = std::array<Lanes, Count>;
using Doubles = __m512d;

Doubles broadcast_double(double number) { return _mm512_set1_pd(number); }
Doubles magnitude(Doubles x) { return _mm512_abs_pd(x); }
Doubles larger(Doubles a, Doubles b) { return _mm512_max_pd(a, b); }
Doubles smaller(Doubles a, Doubles b) { return _mm512_min_pd(a, b); }
Doubles round(Doubles x) { return _mm512_roundscale_pd(x, _MM_FROUND_TO_NEAREST_INT | _MM_FROUND_NO_EXC); }
Doubles choose(Mask mask, Doubles if_set, Doubles if_clear) { return _mm512_mask_mov_pd(if_clear, mask, if_set); }
Mask are_below(Doubles a, Doubles b) { return _mm512_cmp_pd_mask(a, b, _CMP_LT_OQ); }  // not if one is no number
Lanes to_integer(Doubles x) { return Lanes(_mm512_cvtpd_epi64(x)); }

template <std::size_t Count>
Doubles approximate(const Signed<Count>& number) {
  Doubles sum{};
  for (std::size_t i = Count; i-- > 0;) sum = sum * 0x1p28 + _mm512_cvtepi64_pd(__m512i(number[i]));
  return sum;
}

// a x + b y, for |a| and |b| below 2^31
template <std::size_t Count>
Signed<Count> combine(Lanes a, const Signed<Count>& x, Lanes b, const Signed<Count>& y) {
  Signed<Count> sum;
  Lanes carried{};
  for (std::size_t i = 0; i < Count; ++i) {
    carried += Lanes(_mm512_mul_epi32(__m512i(a), __m512i(x[i]))) + Lanes(_mm512_mul_epi32(__m512i(b), __m512i(y[i])));
    sum[i] = i + 1 < Count ? carried & short_limb_max : carried;
    carried = shift_right_signed(carried, 28);
  }
  return sum;
}

// Makes the number positive, and tells where it was not.
template <std::size_t Count>
Mask drop_sign(Signed<Count>& number) {
  const Mask negative = are_negative(number.back());
  const Lanes sign = choose(negative, broadcast(~std::uint64_t{0}), broadcast(1));
  number = combine(sign, number, Lanes{}, number);
  return negative;
}

// Two rows (r, t) with r = t h modulo 8L, which Euclid's algorithm keeps true while it makes r shorter and t longer.
struct Euclid {
  Signed<10> r0, r1;
  Signed<6> t0, t1;
  Mask is_exact = all_lanes;  // else a row may be wrong, or still long

  explicit Euclid(const Scalar& h) : r1(regroup<52, 28, 10>(h)), t0{}, t1{broadcast(1)} {
    for (std::size_t i = 0; i < r0.size(); ++i) r0[i] = broadcast(eight_orders[i]);
  }
  void shorten();
};

constexpr double short_enough = 0x1.6a09e6p127;  // sqrt(8L): where r and t are equally long

// What some steps of Euclid's algorithm amount to: row 0 becomes a row0 + b row1, row 1 becomes c row0 + d row1.
struct Steps {
  Doubles a, b, c, d;
};

// Lanes where neither is below the limit, in magnitude.
Mask are_long(Doubles x, Doubles y, Doubles limit) {
  return _mm512_cmp_pd_mask(smaller(magnitude(x), magnitude(y)), limit, _CMP_GE_OQ);
}

// One step: takes from x the multiple of y that brings it near 0, where both still are long. Any integer near the
// quotient will do: it decides how fast the rows get short, not whether they are right.
void step(Doubles limit, Doubles& x, Doubles& a, Doubles& b, Doubles y, Doubles c, Doubles d) {
  const Doubles quotient = choose(are_long(x, y, limit), round(x * _mm512_rcp14_pd(y)), Doubles{});
  x -= quotient * y;
  a -= quotient * c;
  b -= quotient * d;
}

// Lehmer's way: steps are planned with the leading digits of r0 and r1, about 26 bits at a time, and then done at once.
void Euclid::shorten() {
  constexpr int rounds_max = 10;  // 5 or 6 are needed
  for (int round = 0; round < rounds_max; ++round) {
    Doubles x = approximate(r0);
    Doubles y = approximate(r1);
    if (are_long(x, y, broadcast_double(short_enough)) == 0) return;

    const Doubles limit = larger(broadcast_double(short_enough), larger(magnitude(x), magnitude(y)) * 0x1p-26);
    Steps steps{broadcast_double(1), Doubles{}, Doubles{}, broadcast_double(1)};
    while (are_long(x, y, limit) != 0) {  // at most about 26 times: each halves what is left, or more
      step(limit, x, steps.a, steps.b, y, steps.c, steps.d);
      step(limit, y, steps.c, steps.d, x, steps.a, steps.b);
    }
    const Doubles factor_max = larger(larger(magnitude(steps.a), magnitude(steps.b)),  //
                                      larger(magnitude(steps.c), magnitude(steps.d)));
    is_exact &= are_below(factor_max, broadcast_double(0x1p31));

    const Lanes a = to_integer(steps.a);
    const Lanes b = to_integer(steps.b);
    const Lanes c = to_integer(steps.c);
    const Lanes d = to_integer(steps.d);
    const Signed<10> r = combine(a, r0, b, r1);
    r1 = combine(c, r0, d, r1);
    r0 = r;
    const Signed<6> t = combine(a, t0, b, t1);
    t1 = combine(c, t0, d, t1);
    t0 = t;
  }
  is_exact = 0;
}

}  // namespace

Scalar reduce(const std::array<Lanes, 8>& words) { return reduce_limbs(regroup<64, 52, 10>(words)); }

Scalar multiply_modulo_order(const Scalar& a, const Scalar& b) {
  std::array<Lanes, 10> product{};
  for (std::size_t i = 0; i < 5; ++i)
    for (std::size_t j = 0; j < 5; ++j) {
      product[i + j] = multiply_add_low(product[i + j], a[i], b[j]);
      product[i + j + 1] = multiply_add_high(product[i + j + 1], a[i], b[j]);
    }
  for (std::size_t i = 0; i < 9; ++i) {
    product[i + 1] += product[i] >> 52;
    product[i] &= limb_max;
  }
  return reduce_limbs(product);
}

Relation find_relation(const Scalar& h, Mask full_length) {
  Euclid rows(h);
  rows.shorten();

  // Row 1 shall be the one with the shorter r.
  const Mask swapped = are_below(magnitude(approximate(rows.r0)), magnitude(approximate(rows.r1)));
  const Signed<10> r0 = choose(swapped, rows.r1, rows.r0);
  const Signed<10> r1 = choose(swapped, rows.r0, rows.r1);
  const Signed<6> t0 = choose(swapped, rows.t1, rows.t0);
  const Signed<6> t1 = choose(swapped, rows.t0, rows.t1);

  // It is the relation, if t1 is odd. Else t0 is odd, and so is t0 - k t1 for every k: the best one makes r0 - k r1
  // just as long, with the same sign or the other one.
  const Doubles x0 = approximate(r0);
  const Doubles x1 = approximate(r1);
  const Doubles y0 = approximate(t0);
  const Doubles y1 = approximate(t1);
  const auto size_with = [&](Doubles k) { return larger(magnitude(x0 - k * x1), magnitude(y0 - k * y1)); };
  const Doubles k_same = round((x0 - y0) / (x1 - y1));
  const Doubles k_other = round((x0 + y0) / (x1 + y1));
  const Doubles k = choose(are_below(size_with(k_same), size_with(k_other)), k_same, k_other);

  const Mask is_odd = are_odd(t1[0]);
  Doubles size = choose(is_odd, larger(magnitude(x1), magnitude(y1)), size_with(k));
  const Lanes factor0 = choose(is_odd, Lanes{}, broadcast(1));
  const Lanes factor1 = choose(is_odd, broadcast(1), to_integer(-k));
  Signed<10> u = combine(factor0, r0, factor1, r1);
  Signed<6> v = combine(factor0, t0, factor1, t1);
  const Mask u_is_negative = drop_sign(u) ^ drop_sign(v);

  const Mask is_found = rows.is_exact & are_below(size, broadcast_double(0x1p160)) &
                        (is_odd | are_below(magnitude(k), broadcast_double(0x1p30))) & ~full_length;
  size = choose(is_found, size, broadcast_double(0x1p253));
  return {.u = choose(is_found, regroup<28, 52, 5>(u), h),
          .v = choose(is_found, regroup<28, 52, 5>(v), Scalar{broadcast(1)}),
          .u_is_negative = static_cast<Mask>(u_is_negative & is_found),
          .size = _mm512_reduce_max_pd(size)};
}

ZEF_IFMA_FUNCTIONS_END

}  // namespace zef::crypto::ed25519::ifma
