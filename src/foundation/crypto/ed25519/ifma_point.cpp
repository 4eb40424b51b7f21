#include "crypto/ed25519/ifma_point.h"

namespace zef::crypto::ed25519::ifma {

ZEF_IFMA_FUNCTIONS_BEGIN

// x^2 = u/v with u = y^2 - 1 and v = d y^2 + 1. One candidate for the root is u v^3 (u v^7)^((p - 5) / 8): its square
// is u/v or -u/v, or u/v has no root.
std::array<Mask, 2> decode(const std::array<Encoded, 2>& encoded, std::array<AffinePoint, 2>& points) {
  struct Fraction {
    Element u, v, uv3;
  };
  std::array<Fraction, 2> fractions;
  std::array<TightElement, 2> powers;
  for (std::size_t i = 0; i < 2; ++i) {
    const Columns yy = square(encoded[i].y);
    const Element u = carry(yy - columns(one()));
    const TightElement v = carry_tight(carry_tight(yy) * constant(curve_d) + columns(one()));
    const TightElement vv = carry_tight(square(v));
    const Element uv3 = carry(carry(vv * v) * u);
    fractions[i] = {u, v, uv3};
    powers[i] = carry_tight(uv3 * carry(square(vv)));
  }
  raise_to_root_power(powers[0], powers[1]);

  std::array<Mask, 2> on_curve;
  for (std::size_t i = 0; i < 2; ++i) {
    const auto& [u, v, uv3] = fractions[i];
    const TightElement candidate = carry_tight(powers[i] * uv3);
    const Columns vxx = carry_tight(square(candidate)) * v;
    const Mask is_root = are_zero(carry(vxx - columns(u)));
    const Mask is_root_of_minus = are_zero(carry(vxx + columns(u)));
    const TightElement other = carry_tight(candidate * constant(sqrt_minus_one));
    const TightElement x = canonical(choose(is_root_of_minus, other, candidate));
    const Mask wrong_sign = are_odd(x.limb[0]) ^ encoded[i].x_is_odd;
    points[i] = {choose(wrong_sign, carry_tight(columns(zero()) - columns(x)), x), encoded[i].y};
    on_curve[i] = is_root | is_root_of_minus;
  }
  return on_curve;
}

Encoding encode(const Element& x, const Element& y) {
  Encoding encoding = regroup<51, 64, 4>(canonical(y).limb);
  encoding[3] |= canonical(x).limb[0] << 63;
  return encoding;
}

ZEF_IFMA_FUNCTIONS_END

}  // namespace zef::crypto::ed25519::ifma
