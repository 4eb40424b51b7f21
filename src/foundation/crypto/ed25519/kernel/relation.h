// Halves the length of the scalars in the verification equation (verify_batch.h), by Euclid's algorithm on 8L and h.
// Floating point only chooses the steps; the rows themselves are exact integers.
#pragma once

#include "crypto/ed25519/kernel/scalar.h"

namespace zef::crypto::ed25519::ZEF_KERNEL {

// u = v h modulo 8L, where v is odd, 0 < v < L, and both are about half as long as h.
struct Relation {
  Scalar u, v;
  Mask u_is_negative;  // Scalar u holds |u|
  double size;         // |u| and v are at most this, in all lanes
};

constexpr std::uint64_t short_limb_max = (std::uint64_t{1} << 28) - 1;
constexpr auto eight_orders = order_in_limbs<28, 10>(3);

ZEF_KERNEL_FUNCTIONS_BEGIN

// Numbers of either sign, for the search of short relations: sum of limb[i] * 2^(28 i), where only the last limb may be
// negative and the others are below 2^28.
template <std::size_t Count>
using Signed = std::array<Lanes, Count>;

inline Doubles broadcast_double(double number) { return Doubles{} + number; }
inline Doubles magnitude(Doubles x) { return Doubles(Lanes(x) & ~std::uint64_t{0} >> 1); }
inline Doubles larger(Doubles a, Doubles b) { return a > b ? a : b; }
inline Doubles round(Doubles x) { return __builtin_elementwise_roundeven(x); }

template <std::size_t Count>
Doubles approximate(const Signed<Count>& number) {
  Doubles sum{};
  for (std::size_t i = Count; i-- > 0;) sum = sum * 0x1p28 + to_doubles(number[i]);
  return sum;
}

// a x + b y, for |a| and |b| below 2^31
template <std::size_t Count>
Signed<Count> combine(Lanes a, const Signed<Count>& x, Lanes b, const Signed<Count>& y) {
  Signed<Count> sum;
  Lanes carried{};
  for (std::size_t i = 0; i < Count; ++i) {
    carried += multiply_signed(a, x[i]) + multiply_signed(b, y[i]);
    sum[i] = i + 1 < Count ? carried & short_limb_max : carried;
    carried = shift_right_signed(carried, 28);
  }
  return sum;
}

// Makes the number positive, and returns where it was not.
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

// All ones in the lanes where neither is below the limit, in magnitude.
inline Lanes are_long(Doubles x, Doubles y, Doubles limit) {
  return Lanes(magnitude(x) >= limit) & Lanes(magnitude(y) >= limit);
}

// One step: takes from x the multiple of y that brings it near 0, where both still are long. Any integer near the
// quotient will do: it decides how fast the rows get short, not whether they are right.
inline void euclid_step(Doubles limit, Doubles& x, Doubles& a, Doubles& b, Doubles y, Doubles c, Doubles d) {
  const Doubles quotient = Doubles(are_long(x, y, limit) & Lanes(round(x / y)));
  x -= quotient * y;
  a -= quotient * c;
  b -= quotient * d;
}

// Lehmer's way: steps are planned with the leading digits of r0 and r1, about 26 bits at a time, and then done at once.
inline void Euclid::shorten() {
  constexpr int rounds_max = 10;  // 5 or 6 are needed
  for (int round = 0; round < rounds_max; ++round) {
    Doubles x = approximate(r0);
    Doubles y = approximate(r1);
    if (are_negative(are_long(x, y, broadcast_double(short_enough))) == 0) return;

    const Doubles limit = larger(broadcast_double(short_enough), larger(magnitude(x), magnitude(y)) * 0x1p-26);
    Steps steps{broadcast_double(1), Doubles{}, Doubles{}, broadcast_double(1)};
    // At most about 26 times: each step halves what is left, or more.
    while (are_negative(are_long(x, y, limit)) != 0) {
      euclid_step(limit, x, steps.a, steps.b, y, steps.c, steps.d);
      euclid_step(limit, y, steps.c, steps.d, x, steps.a, steps.b);
    }
    const Doubles factor_max = larger(larger(magnitude(steps.a), magnitude(steps.b)),  //
                                      larger(magnitude(steps.c), magnitude(steps.d)));
    is_exact &= are_below(factor_max, broadcast_double(0x1p31));

    const Lanes a = to_integers(steps.a);
    const Lanes b = to_integers(steps.b);
    const Lanes c = to_integers(steps.c);
    const Lanes d = to_integers(steps.d);
    const Signed<10> r = combine(a, r0, b, r1);
    r1 = combine(c, r0, d, r1);
    r0 = r;
    const Signed<6> t = combine(a, t0, b, t1);
    t1 = combine(c, t0, d, t1);
    t0 = t;
  }
  is_exact = 0;
}

// h < L. Lanes of `full_length` get (h, 1), which is such a relation too, but for its length. So does a lane where the
// search for a short one fails; chance practically never brings that about.
[[gnu::noinline]] inline Relation find_relation(const Scalar& h, Mask full_length = 0) {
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
  const Lanes factor1 = choose(is_odd, broadcast(1), to_integers(-k));
  Signed<10> u = combine(factor0, r0, factor1, r1);
  Signed<6> v = combine(factor0, t0, factor1, t1);
  const Mask u_is_negative = drop_sign(u) ^ drop_sign(v);

  const Mask is_found = rows.is_exact & are_odd(v[0]) & are_below(size, broadcast_double(0x1p160)) &
                        (is_odd | are_below(magnitude(k), broadcast_double(0x1p30))) & ~full_length;
  size = choose(is_found, size, broadcast_double(0x1p253));
  double size_max = 0;
  for (std::size_t lane = 0; lane < lane_count; ++lane) size_max = size[lane] > size_max ? size[lane] : size_max;
  return {.u = choose(is_found, regroup<28, 52, 5>(u), h),
          .v = choose(is_found, regroup<28, 52, 5>(v), Scalar{broadcast(1)}),
          .u_is_negative = static_cast<Mask>(u_is_negative & is_found),
          .size = size_max};
}

ZEF_KERNEL_FUNCTIONS_END

}  // namespace zef::crypto::ed25519::ZEF_KERNEL
