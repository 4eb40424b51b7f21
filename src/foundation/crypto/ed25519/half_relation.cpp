// Euclid's algorithm on 8L and h, stopped halfway. Every row (r, t) keeps r = t h (mod 8L), whatever integers rows are
// multiplied with before they are added: so the quotients are taken from approximations in floating point, and some
// steps at once are applied to the long numbers (Lehmer). A bad approximation could only spoil the lengths, or make t
// even. Both are checked, so the result is right even if all arithmetic in floating point were wrong.
#include "crypto/ed25519/half_relation.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <optional>
#include <utility>

#ifdef __FAST_MATH__
#error "this file counts on exact rounding"
#endif

namespace zef::crypto::ed25519 {
namespace {

// Two's complement, lowest word first.
template <std::size_t Words>
using Signed = std::array<std::uint64_t, Words>;

struct Row {
  Signed<5> r;
  Signed<3> t;

  // |r| <= 2^256 and |t| <= 2^136: factors below exact_integers cannot make them overflow.
  [[nodiscard]] bool has_room() const { return r[4] + 1 <= 1 && t[2] + 256 < 512; }
};

constexpr Row modulus_row = {{group_order[0] << 3, group_order[1] << 3 | group_order[0] >> 61,
                              group_order[2] << 3 | group_order[1] >> 61, group_order[3] << 3 | group_order[2] >> 61},
                             {}};
constexpr double half_size = 0x1.6ap127;  // about the square root of 8L
// One batch of steps makes the numbers shorter by at most this factor; the factors collected stay below its inverse,
// and the approximations good to the last step.
constexpr double batch = 0x1p-26;
constexpr double exact_integers = 0x1p52;
constexpr double length_max = 0x1p200;  // far below L, and far above what happens
constexpr int batches_max = 12;         // five or six are enough

template <std::size_t Words>
bool is_negative(const Signed<Words>& x) {
  return x.back() >> 63 != 0;
}

template <std::size_t Words>
double approximate(const Signed<Words>& x) {
  const std::uint64_t flip = is_negative(x) ? ~std::uint64_t{0} : 0;  // -x - 1 is as good as -x
  std::size_t top = Words - 1;
  while (top > 1 && (x[top] ^ flip) == 0) --top;
  constexpr std::array<double, 5> weight = {0x1p0, 0x1p64, 0x1p128, 0x1p192, 0x1p256};
  const double size =
      static_cast<double>(x[top] ^ flip) * weight[top] + static_cast<double>(x[top - 1] ^ flip) * weight[top - 1];
  return flip != 0 ? -size : size;
}

// a x + b y
template <std::size_t Words>
Signed<Words> combine(std::int64_t a, const Signed<Words>& x, std::int64_t b, const Signed<Words>& y) {
  Signed<Words> sum;
  __int128 carry = 0;
  for (std::size_t i = 0; i < Words; ++i) {
    carry += static_cast<__int128>(a) * x[i] + static_cast<__int128>(b) * y[i];
    sum[i] = static_cast<std::uint64_t>(carry);
    carry >>= 64;
  }
  return sum;
}

Row combine(double a, const Row& x, double b, const Row& y) {
  const auto whole_a = static_cast<std::int64_t>(a);
  const auto whole_b = static_cast<std::int64_t>(b);
  return {combine(whole_a, x.r, whole_b, y.r), combine(whole_a, x.t, whole_b, y.t)};
}

template <std::size_t Words>
Words64 magnitude(const Signed<Words>& x) {
  const Signed<Words> positive = is_negative(x) ? combine(-1, x, 0, x) : x;
  Words64 words{};
  std::copy_n(positive.begin(), std::min(Words, words.size()), words.begin());
  return words;
}

// The nearest integer of a number below 2^51.
double nearest(double x) {
  constexpr double shift = 0x1.8p52;
  return (x + shift) - shift;
}

// Two numbers as they follow from those at the start of a batch: x = a x0 + b y0 and y = c x0 + d y0.
struct Steps {
  double a = 1, b = 0, c = 0, d = 1;

  [[nodiscard]] bool are_exact() const {
    return std::max({std::abs(a), std::abs(b), std::abs(c), std::abs(d)}) < exact_integers;
  }
};

// At least one step, so that y, the shorter number, always becomes shorter.
Steps take_steps(double x, double y) {
  const double enough = std::max(half_size, std::abs(x) * batch);
  Steps steps;
  do {
    const double quotient = nearest(x / y);
    x = std::exchange(y, x - quotient * y);
    steps.a = std::exchange(steps.c, steps.a - quotient * steps.c);
    steps.b = std::exchange(steps.d, steps.b - quotient * steps.d);
  } while (std::abs(y) >= enough);
  return steps;
}

// The shorter of `row` - k `other` for two k that balance r and t. `other` has the shorter r.
std::optional<Row> balance(const Row& row, const Row& other) {
  const double r = approximate(row.r);
  const double t = approximate(row.t);
  const double other_r = approximate(other.r);
  const double other_t = approximate(other.t);
  const auto length = [&](double k) { return std::max(std::abs(r - k * other_r), std::abs(t - k * other_t)); };
  const double minus = (r - t) / (other_r - other_t);
  const double plus = (r + t) / (other_r + other_t);
  if (!(std::abs(minus) < exact_integers / 2 && std::abs(plus) < exact_integers / 2)) return std::nullopt;
  const double k = length(nearest(minus)) < length(nearest(plus)) ? nearest(minus) : nearest(plus);
  if (!(length(k) < length_max)) return std::nullopt;
  return combine(1.0, row, -k, other);
}

// A row with an odd t, r and t both of about half the length of 8L.
std::optional<Row> short_row(const Words64& h) {
  Row first = modulus_row;
  Row second = {{h[0], h[1], h[2], h[3]}, {1}};
  for (int i = 0; i < batches_max; ++i) {
    if (!first.has_room() || !second.has_room()) return std::nullopt;
    const double x = approximate(first.r);
    const double y = approximate(second.r);
    if (std::abs(y) < half_size) {
      // Neighbours have no common factor in t: if this t is even, the other one is odd, and stays so.
      if (second.t[0] % 2 != 0) return second;
      return balance(first, second);
    }
    const Steps steps = take_steps(x, y);
    if (!steps.are_exact()) return std::nullopt;
    const Row next = combine(steps.a, first, steps.b, second);
    second = combine(steps.c, first, steps.d, second);
    first = next;
  }
  return std::nullopt;
}

}  // namespace

HalfRelation half_relation(const Words64& h) {
  const std::optional<Row> row = short_row(h);
  if (!row || row->t[0] % 2 == 0) return {h, false, {1}};
  return {magnitude(row->r), is_negative(row->r) != is_negative(row->t), magnitude(row->t)};
}

}  // namespace zef::crypto::ed25519
