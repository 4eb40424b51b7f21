// Points of the curve, eight at a time. X, Y, Z, T stand for x = X/Z, y = Y/Z, xy = T/Z. The formulas hold for every
// two points, equal, opposite and of small order too, so there are no special cases.
//
// Each operation reads the point in a form of its own and leaves four factors; to_... multiplies out what the next
// reads.
#pragma once

#include "crypto/ed25519/ifma_field.h"

namespace zef::crypto::ed25519::ifma {

struct AffinePoint {
  TightElement x, y;
};
// X = EF, Y = GH, Z = FG, T = EH
struct Factors {
  Element e, f, g, h;
};
// What a doubling reads.
struct ToDouble {
  TightElement x, y, z, x_plus_y;
};
// What an addition reads on its left side,
struct Augend {
  Element y_minus_x, y_plus_x, z, t;
};
// and on its right side,
struct Addend {
  Element y_minus_x, y_plus_x, twice_z, twice_dt;
};
// where Z may also be 1.
struct AffineAddend {
  Element y_minus_x, y_plus_x, twice_dt;
};

// Finds x for each y, the odd or the even one, for two groups of points at a time. Bit i of the results tells whether
// lane i is on the curve. Where x is 0 its sign is ignored: the callers refuse these points.
struct Encoded {
  TightElement y;  // below p
  Mask x_is_odd;
};
std::array<Mask, 2> decode(const std::array<Encoded, 2>& encoded, std::array<AffinePoint, 2>& points);

using Encoding = std::array<Lanes, 4>;  // 32 bytes as words
Encoding encode(const Element& x, const Element& y);

ZEF_IFMA_INLINE_BEGIN

inline ToDouble to_double(const Factors& point) {
  const Columns x = point.e * point.f;
  const Columns y = point.g * point.h;
  return {carry_tight(x), carry_tight(y), carry_tight(point.f * point.g), carry_tight(x + y)};
}

inline Augend to_augend(const Factors& point) {
  const Columns x = point.e * point.f;
  const Columns y = point.g * point.h;
  return {carry(y - x), carry(y + x), carry(point.f * point.g), carry(point.e * point.h)};
}

inline Augend to_augend(const AffinePoint& point) {
  const Columns x = columns(point.x);
  const Columns y = columns(point.y);
  return {carry(y - x), carry(y + x), one(), carry(point.x * point.y)};
}

// All coordinates come out doubled, which is the same point.
inline ToDouble to_double(const Augend& point) {
  const Columns minus = columns(point.y_minus_x);
  const Columns plus = columns(point.y_plus_x);
  const Columns z = columns(point.z);
  return {carry_tight(plus - minus), carry_tight(plus + minus), carry_tight(z + z), carry_tight(plus + plus)};
}

inline Addend to_addend(const Augend& point) {
  const Columns z = columns(point.z);
  return {point.y_minus_x, point.y_plus_x, carry(z + z), carry(point.t * constant(curve_2d))};
}

inline Factors twice(const ToDouble& point) {
  const Columns xx = square(point.x);
  const Columns yy = square(point.y);
  const Columns zz = square(point.z);
  const Columns h = xx + yy;
  const Columns g = yy - xx;
  return {carry(square(point.x_plus_y) - h), carry(subtract<11>(zz + zz, g)), carry(g), carry(h)};
}

inline Factors add(const Columns& minus, const Columns& plus, const Columns& z, const Columns& t) {
  return {carry(plus - minus), carry(z - t), carry(z + t), carry(plus + minus)};
}
inline Factors operator+(const Augend& a, const Addend& b) {
  return add(a.y_minus_x * b.y_minus_x, a.y_plus_x * b.y_plus_x, a.z * b.twice_z, a.t * b.twice_dt);
}
inline Factors operator+(const Augend& a, const AffineAddend& b) {
  const Columns z = columns(a.z);
  return add(a.y_minus_x * b.y_minus_x, a.y_plus_x * b.y_plus_x, z + z, a.t * b.twice_dt);
}

inline Augend neutral() { return {one(), one(), one(), zero()}; }

ZEF_IFMA_INLINE_END

}  // namespace zef::crypto::ed25519::ifma
