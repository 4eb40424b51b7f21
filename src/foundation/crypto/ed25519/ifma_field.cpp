#include "crypto/ed25519/ifma_field.h"

namespace zef::crypto::ed25519::ifma {

ZEF_IFMA_FUNCTIONS_BEGIN

namespace {

struct Pair {
  TightElement a, b;
};

Pair operator*(const Pair& x, const Pair& y) { return {carry_tight(x.a * y.a), carry_tight(x.b * y.b)}; }

// To the power 2^times.
Pair square(Pair x, int times) {
  for (; times > 0; --times) {
    x.a = carry_tight(ifma::square(x.a));
    x.b = carry_tight(ifma::square(x.b));
  }
  return x;
}

}  // namespace

void raise_to_root_power(TightElement& a, TightElement& b) {
  const Pair x{a, b};  // the numbers below: what power of it each is
  const Pair power_2 = square(x, 1);
  const Pair power_9 = square(power_2, 2) * x;
  const Pair power_11 = power_9 * power_2;
  const Pair ones_5 = square(power_11, 1) * power_9;  // 2^5 - 1
  const Pair ones_10 = square(ones_5, 5) * ones_5;
  const Pair ones_20 = square(ones_10, 10) * ones_10;
  const Pair ones_40 = square(ones_20, 20) * ones_20;
  const Pair ones_50 = square(ones_40, 10) * ones_10;
  const Pair ones_100 = square(ones_50, 50) * ones_50;
  const Pair ones_200 = square(ones_100, 100) * ones_100;
  const Pair ones_250 = square(ones_200, 50) * ones_50;
  const Pair result = square(ones_250, 2) * x;  // 2^252 - 3
  a = result.a;
  b = result.b;
}

// a^(p - 2) = (a^(2^252 - 3))^8 * a^3
TightElement invert(const TightElement& a) {
  TightElement power = a;
  TightElement unused = a;
  raise_to_root_power(power, unused);
  for (int i = 0; i < 3; ++i) power = carry_tight(square(power));
  const TightElement cube = carry_tight(carry_tight(square(a)) * a);
  return carry_tight(power * cube);
}

void invert_all(std::span<const Element> elements, std::span<Element> inverses) {
  Element product = one();
  for (std::size_t i = 0; i < elements.size(); ++i) {
    inverses[i] = product;  // of all before
    product = carry(product * elements[i]);
  }
  Element inverse = invert(carry_tight(columns(product)));  // of the product of all up to i
  for (std::size_t i = elements.size(); i-- > 0;) {
    inverses[i] = carry(inverse * inverses[i]);
    inverse = carry(inverse * elements[i]);
  }
}

ZEF_IFMA_FUNCTIONS_END

}  // namespace zef::crypto::ed25519::ifma
