#include "crypto/ed25519/avx2_point.h"

#include <cstddef>
#include <cstdlib>

#pragma clang attribute push(__attribute__((target("avx2,fma"))), apply_to = function)

namespace zef::crypto::ed25519::avx2 {
namespace {

using Elements = Element<Lanes>;
using Pair = Elements[2];

constexpr std::uint64_t limb_mask = (std::uint64_t{1} << 51) - 1;

// ---- Single lanes

// The representative from 0 to p - 1 of one lane.
Limbs51 canonical(const double (&limb)[5][4], std::size_t lane) {
  // With 2p added, all limbs are positive.
  Limbs51 x;
  for (std::size_t i = 0; i < 5; ++i)
    x[i] = static_cast<std::uint64_t>(static_cast<std::int64_t>(limb[i][lane]) +
                                      static_cast<std::int64_t>(2 * (i == 0 ? limb_mask - 18 : limb_mask)));
  const auto carry_round = [&x](std::uint64_t carry) {
    for (std::uint64_t& each : x) {
      each += carry;
      carry = each >> 51;
      each &= limb_mask;
    }
    return carry;
  };
  x[0] += 19 * carry_round(0);
  x[0] += 19 * carry_round(0);
  // Now x < 2^255. If x + 19 reaches 2^255, then x >= p, and what is left without bit 255 is x - p.
  const Limbs51 below_p = x;
  if (carry_round(19) == 0) x = below_p;
  return x;
}

std::array<Limbs51, 4> canonical(const Elements& element) {
  alignas(32) double limb[5][4];
  for (int i = 0; i < 5; ++i) _mm256_store_pd(limb[i], element.limb[i]);
  return {canonical(limb, 0), canonical(limb, 1), canonical(limb, 2), canonical(limb, 3)};
}

// Bit i of the result tells whether lane i is 0 modulo p.
unsigned are_zero(const Elements& element) {
  const std::array<Limbs51, 4> lanes = canonical(element);
  unsigned bits = 0;
  for (std::size_t i = 0; i < 4; ++i) bits |= (lanes[i] == Limbs51{} ? 1U : 0U) << i;
  return bits;
}

Elements load(const std::array<Limbs51, 4>& lanes) {
  Elements element;
  for (std::size_t i = 0; i < 5; ++i)
    element.limb[i] = _mm256_setr_pd(static_cast<double>(static_cast<std::int64_t>(lanes[0][i])),
                                     static_cast<double>(static_cast<std::int64_t>(lanes[1][i])),
                                     static_cast<double>(static_cast<std::int64_t>(lanes[2][i])),
                                     static_cast<double>(static_cast<std::int64_t>(lanes[3][i])));
  return carry(element);
}

// ---- Powers

void square_both(Pair& x, int times) {
  Elements first = x[0];
  Elements second = x[1];
  for (int i = 0; i < times; ++i) {
    first = square<Lanes>(first);
    second = square<Lanes>(second);
  }
  x[0] = first;
  x[1] = second;
}

void multiply_both(Pair& x, const Pair& y) {
  x[0] = multiply(x[0], y[0]);
  x[1] = multiply(x[1], y[1]);
}

void copy_both(const Pair& from, Pair& to) {
  to[0] = from[0];
  to[1] = from[1];
}

// x^(2^252 - 3), which is x^((p - 5) / 8). The names tell the exponents: ones_5 is 2^5 - 1.
void raise_for_root(Pair& x) {
  Pair two;
  copy_both(x, two);
  square_both(two, 1);
  Pair nine;
  copy_both(two, nine);
  square_both(nine, 2);
  multiply_both(nine, x);
  Pair ones_5;
  copy_both(nine, ones_5);
  multiply_both(ones_5, two);  // 11
  square_both(ones_5, 1);
  multiply_both(ones_5, nine);

  // Doubles the ones of `power`, or appends those of `tail`.
  const auto append = [](Pair& power, int ones, const Pair& tail) {
    Pair copy;
    copy_both(tail, copy);
    square_both(power, ones);
    multiply_both(power, copy);
  };
  Pair ones;
  copy_both(ones_5, ones);
  append(ones, 5, ones);  // 10
  Pair ones_10;
  copy_both(ones, ones_10);
  append(ones, 10, ones);     // 20
  append(ones, 20, ones);     // 40
  append(ones, 10, ones_10);  // 50
  Pair ones_50;
  copy_both(ones, ones_50);
  append(ones, 50, ones);     // 100
  append(ones, 100, ones);    // 200
  append(ones, 50, ones_50);  // 250
  append(ones, 2, x);
  copy_both(ones, x);
}

// x^(p - 2) = (x^(2^252 - 3))^8 x^3
void invert_both(Pair& x) {
  Pair power;
  copy_both(x, power);
  raise_for_root(power);
  square_both(power, 3);
  multiply_both(power, x);
  multiply_both(power, x);
  multiply_both(power, x);
  copy_both(power, x);
}

// ---- Tables

void transpose(Lanes& a, Lanes& b, Lanes& c, Lanes& d) {
  const Lanes ab_even = _mm256_unpacklo_pd(a, b);
  const Lanes ab_odd = _mm256_unpackhi_pd(a, b);
  const Lanes cd_even = _mm256_unpacklo_pd(c, d);
  const Lanes cd_odd = _mm256_unpackhi_pd(c, d);
  a = _mm256_permute2f128_pd(ab_even, cd_even, 0x20);
  b = _mm256_permute2f128_pd(ab_odd, cd_odd, 0x20);
  c = _mm256_permute2f128_pd(ab_even, cd_even, 0x31);
  d = _mm256_permute2f128_pd(ab_odd, cd_odd, 0x31);
}

// Lane i of column[k] goes to row[i][k], for a number of columns that 4 divides.
template <int Columns>
[[gnu::always_inline]] inline void store_rows(Lanes (&column)[Columns], double* const (&row)[4]) {
#pragma clang loop unroll(full)
  for (int k = 0; k < Columns; k += 4) {
    transpose(column[k], column[k + 1], column[k + 2], column[k + 3]);
    for (int i = 0; i < 4; ++i) _mm256_store_pd(row[i] + k, column[k + i]);
  }
}

template <int Columns>
[[gnu::always_inline]] inline void load_rows(const double* const (&row)[4], Lanes (&column)[Columns]) {
#pragma clang loop unroll(full)
  for (int k = 0; k < Columns; k += 4) {
    for (int i = 0; i < 4; ++i) column[k + i] = _mm256_load_pd(row[i] + k);
    transpose(column[k], column[k + 1], column[k + 2], column[k + 3]);
  }
}

[[gnu::always_inline]] inline Elements element_at(const Lanes* column) {
  return {column[0], column[1], column[2], column[3], column[4]};
}

[[gnu::always_inline]] inline void put_element(const Elements& element, Lanes* column) {
  for (int i = 0; i < 5; ++i) column[i] = element.limb[i];
}

Lanes mask_of_negative(const std::array<int, 4>& digit) {
  return _mm256_castsi256_pd(_mm256_setr_epi64x(digit[0], digit[1], digit[2], digit[3]));  // the sign bit decides
}

void multiply_out(const Factors<Lanes>& factors, Next next, Points& points) {
  set_product(points.x, factors.e, factors.f);
  set_product(points.y, factors.g, factors.h);
  set_product(points.z, factors.f, factors.g);
  if (next == Next::add) set_product(points.t, factors.e, factors.h);
}

Addend<Lanes> to_addend(const Points& p) {
  return {carry(p.y - p.x), carry(p.y + p.x), carry(p.z + p.z), multiply(p.t, broadcast(curve_2d))};
}

}  // namespace

Points neutral_points() {
  const Elements zero = broadcast({0});
  const Elements one = broadcast({1});
  return {zero, one, one, zero};
}

void double_points(Points& points, int times) {
  for (int i = 1; i < times; ++i) multiply_out(twice(points), Next::twice, points);
  multiply_out(twice(points), Next::add, points);
}

void add(Points& points, const Addend<Lanes>& addend, Next next) { multiply_out(sum_of(points, addend), next, points); }

void add(Points& points, const AffineAddend<Lanes>& addend, Next next) {
  multiply_out(sum_of(points, addend), next, points);
}

unsigned are_neutral(const Points& points) { return are_zero(points.x) & are_zero(carry(points.y - points.z)); }

// With u = y^2 - 1 and v = d y^2 + 1, x^2 = u / v. The candidate is x = u v^3 (u v^7)^((p - 5) / 8): v x^2 is u, or -u
// and then sqrt(-1) x is the root, or there is none.
std::array<Decoded, 2> decode(const std::array<Encoded, 2>& encoded) {
  const Elements one = broadcast({1});
  Pair y;
  Pair u;
  Pair v;
  Pair uv3;
  Pair x;
  for (std::size_t i = 0; i < 2; ++i) {
    y[i] = load(encoded[i].y);
    const Elements yy = square(y[i]);
    u[i] = carry(yy - one);
    v[i] = carry(multiply(yy, broadcast(curve_d)) + one);
    const Elements vv = square(v[i]);
    uv3[i] = multiply(multiply(vv, v[i]), u[i]);
    x[i] = multiply(uv3[i], square(vv));
  }
  raise_for_root(x);
  multiply_both(x, uv3);

  std::array<Decoded, 2> decoded;
  for (std::size_t i = 0; i < 2; ++i) {
    const Elements vxx = multiply(square(x[i]), v[i]);
    const unsigned is_root = are_zero(carry(vxx - u[i]));
    const unsigned needs_factor = are_zero(carry(vxx + u[i]));
    x[i] = select(mask_of(needs_factor), x[i], multiply(x[i], broadcast(sqrt_minus_one)));
    const std::array<Limbs51, 4> canonical_x = canonical(x[i]);
    unsigned wrong_sign = 0;
    for (std::size_t lane = 0; lane < 4; ++lane) {
      decoded[i].valid[lane] = ((is_root | needs_factor) >> lane & 1) != 0;
      const bool is_odd = (canonical_x[lane][0] & 1) != 0;
      wrong_sign |= (is_odd != encoded[i].x_is_odd[lane] ? 1U : 0U) << lane;
    }
    x[i] = negate_where(mask_of(wrong_sign), x[i]);
    decoded[i].points = {x[i], y[i], one, multiply(x[i], y[i])};
  }
  return decoded;
}

Multiples::Multiples(const Points& points) {
  const Addend<Lanes> once = to_addend(points);
  Points multiple = neutral_points();
  for (int k = 0; k <= 8; ++k) {
    if (k == 1) multiple = points;
    if (k > 1) add(multiple, once, Next::add);
    const Addend<Lanes> entry = k == 1 ? once : to_addend(multiple);
    Lanes column[numbers];
    put_element(entry.y_minus_x, column);
    put_element(entry.y_plus_x, column + 5);
    put_element(entry.two_z, column + 10);
    put_element(entry.two_d_t, column + 15);
    store_rows(column, {entries_[0][k], entries_[1][k], entries_[2][k], entries_[3][k]});
  }
}

Addend<Lanes> Multiples::times(const std::array<int, 4>& digit) const {
  Lanes column[numbers];
  load_rows({entries_[0][std::abs(digit[0])], entries_[1][std::abs(digit[1])], entries_[2][std::abs(digit[2])],
             entries_[3][std::abs(digit[3])]},
            column);
  // -(x, y) = (-x, y)
  const Lanes negative = mask_of_negative(digit);
  const Elements y_minus_x = element_at(column);
  const Elements y_plus_x = element_at(column + 5);
  return {select(negative, y_minus_x, y_plus_x), select(negative, y_plus_x, y_minus_x), element_at(column + 10),
          negate_where(negative, element_at(column + 15))};
}

const BaseMultiples& BaseMultiples::get() {
  static const BaseMultiples multiples;
  return multiples;
}

// The lanes start with 1, 2, 3 and 4 times the point and go on in steps of four.
BaseMultiples::BaseMultiples() {
  const Elements x = broadcast(base_x);
  const Elements y = broadcast(base_y);
  Points base[2] = {{x, y, broadcast({1}), multiply(x, y)}, {}};
  base[1] = base[0];
  double_points(base[1], 128);

  Points multiple[2];
  Addend<Lanes> four_times[2];
  for (std::size_t half = 0; half < 2; ++half) {
    for (double& number : entries_[half][0]) number = 0;
    entries_[half][0][0] = entries_[half][0][5] = 1;  // the neutral point
    const Multiples few(base[half]);
    multiple[half] = neutral_points();
    add(multiple[half], few.times({1, 2, 3, 4}), Next::add);
    four_times[half] = few.times({4, 4, 4, 4});
  }
  for (std::size_t k = 1; k <= 128; k += 4) {
    Pair inverse_z = {multiple[0].z, multiple[1].z};
    invert_both(inverse_z);
    for (std::size_t half = 0; half < 2; ++half) {
      const Elements affine_x = multiply(multiple[half].x, inverse_z[half]);
      const Elements affine_y = multiply(multiple[half].y, inverse_z[half]);
      Lanes column[numbers];
      put_element(carry(affine_y - affine_x), column);
      put_element(carry(affine_y + affine_x), column + 5);
      put_element(multiply(multiply(affine_x, affine_y), broadcast(curve_2d)), column + 10);
      column[15] = all(0);
      auto& entries = entries_[half];
      store_rows(column, {entries[k], entries[k + 1], entries[k + 2], entries[k + 3]});
      add(multiple[half], four_times[half], Next::add);
    }
  }
}

AffineAddend<Lanes> BaseMultiples::times(const std::array<int, 4>& digit, int half) const {
  const auto& entries = entries_[half];
  Lanes column[numbers];
  load_rows({entries[std::abs(digit[0])], entries[std::abs(digit[1])], entries[std::abs(digit[2])],
             entries[std::abs(digit[3])]},
            column);
  const Lanes negative = mask_of_negative(digit);
  const Elements y_minus_x = element_at(column);
  const Elements y_plus_x = element_at(column + 5);
  return {select(negative, y_minus_x, y_plus_x), select(negative, y_plus_x, y_minus_x),
          negate_where(negative, element_at(column + 10))};
}

}  // namespace zef::crypto::ed25519::avx2

#pragma clang attribute pop
