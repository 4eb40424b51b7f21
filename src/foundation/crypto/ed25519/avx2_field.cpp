#include "crypto/ed25519/avx2_field.h"

#pragma clang attribute push(__attribute__((target("avx2,fma"))), apply_to = function)

namespace zef::crypto::ed25519::avx2 {

Element<Lanes> multiply(const Element<Lanes>& a, const Element<Lanes>& b) { return multiply<Lanes>(a, b); }

Element<Lanes> square(const Element<Lanes>& a) { return square<Lanes>(a); }

void set_product(Element<Lanes>& product, const Element<Lanes>& a, const Element<Lanes>& b) {
  product = multiply<Lanes>(a, b);
}

}  // namespace zef::crypto::ed25519::avx2

#pragma clang attribute pop
