// Verification of four signatures at once with AVX2 and FMA.
//
// A signature (R, s) of a message by the key A is valid if s < L, neither A nor R is of small order, both are canonical
// encodings of points, and P = sB - hA - R is the neutral point; h is the hash, reduced modulo L. (libsodium compares
// encodings of R instead. It makes canonical ones only, so that is the same.)
//
// Instead of P, v P = (v s)B - uA - vR is calculated, with the half as long u and v of half_relation.h, where it is
// argued that v P is neutral exactly if P is, whatever the order of A and R. B has order L, so v s may be reduced
// modulo L; v itself may not.
#include "crypto/ed25519/avx2.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstring>

#include "crypto/ed25519/avx2_point.h"
#include "crypto/ed25519/paths.h"

namespace zef::crypto::ed25519 {
namespace {

constexpr std::size_t lanes = 4;
constexpr Words64 field_order = {0xffffffffffffffed, 0xffffffffffffffff, 0xffffffffffffffff, 0x7fffffffffffffff};

static_assert(std::endian::native == std::endian::little);
Words64 load_words(const std::uint8_t* bytes) {
  Words64 words;
  std::memcpy(words.data(), bytes, sizeof words);
  return words;
}

bool is_below(const Words64& a, const Words64& b) {
  return std::lexicographical_compare(a.rbegin(), a.rend(), b.rbegin(), b.rend());
}

// ---- Scalars

// SHA-512(R || A || message) mod L
Words64 hash_of(const SignedItem& item) {
  crypto_hash_sha512_state state;
  crypto_hash_sha512_init(&state);
  crypto_hash_sha512_update(&state, item.signature.bytes.data(), 32);
  crypto_hash_sha512_update(&state, item.key.bytes.data(), 32);
  crypto_hash_sha512_update(&state, item.message.data(), item.message.size());
  std::array<std::uint8_t, 64> hash;
  crypto_hash_sha512_final(&state, hash.data());
  std::array<std::uint8_t, 32> reduced;
  crypto_core_ed25519_scalar_reduce(reduced.data(), hash.data());
  return load_words(reduced.data());
}

// a b mod L
Words64 multiply_scalars(const Words64& a, const Words64& b) {
  std::array<std::uint8_t, 32> first;
  std::array<std::uint8_t, 32> second;
  std::array<std::uint8_t, 32> product;
  std::memcpy(first.data(), a.data(), sizeof a);
  std::memcpy(second.data(), b.data(), sizeof b);
  crypto_core_ed25519_scalar_mul(product.data(), first.data(), second.data());
  return load_words(product.data());
}

// A scalar below 2^254 in signed digits of 4 or 8 bits, from -8 to 7 or from -128 to 127. With half of the base added
// to each digit, carries included, the digits can be read off one by one.
template <int Bits>
class Digits {
 public:
  explicit Digits(const Words64& scalar) {
    constexpr std::uint64_t halves = Bits == 4 ? 0x8888888888888888 : 0x8080808080808080;
    unsigned __int128 carry = 0;
    for (std::size_t i = 0; i < scalar.size(); ++i) {
      carry += scalar[i];
      carry += halves;
      shifted_[i] = static_cast<std::uint64_t>(carry);
      carry >>= 64;
    }
  }

  [[nodiscard]] int operator[](std::size_t index) const {
    const std::size_t bit = index * Bits;
    return static_cast<int>(shifted_[bit / 64] >> (bit % 64) & ((1U << Bits) - 1)) - (1 << (Bits - 1));
  }

 private:
  Words64 shifted_;
};

int bit_length(const Words64& x) {
  for (int i = 3; i >= 0; --i)
    if (const std::uint64_t word = x[static_cast<std::size_t>(i)]; word != 0) return 64 * i + std::bit_width(word);
  return 0;
}

// u A, v R and (v s) B are to be added up.
struct Scalars {
  Digits<4> u;
  bool u_is_negative;
  Digits<4> v;
  Digits<8> vs;
  int digits;  // of u and v; all above are 0

  Scalars(const SignedItem& item, avx2::FindRelation find_relation) : Scalars(find_relation(hash_of(item)), item) {}

 private:
  Scalars(const HalfRelation& relation, const SignedItem& item)
      : u(relation.u),
        u_is_negative(relation.u_is_negative),
        v(relation.v),
        vs(multiply_scalars(relation.v, load_words(item.signature.bytes.data() + 32))),
        // n digits reach 7/15 of 16^n, more than 2^(4n - 2).
        digits((std::max(bit_length(relation.u), bit_length(relation.v)) + 5) / 4) {}
};

// ---- Encodings

struct EncodedPoint {
  Words64 y;
  bool x_is_odd;

  explicit EncodedPoint(const std::uint8_t* bytes) : y(load_words(bytes)), x_is_odd(y[3] >> 63 != 0) {
    y[3] &= ~std::uint64_t{0} >> 1;
  }

  // Canonical, and not of small order.
  [[nodiscard]] bool may_be_valid() const {
    return is_below(y, field_order) && std::ranges::find(small_order_y, y) == small_order_y.end();
  }

  [[nodiscard]] Limbs51 y_limbs() const {
    constexpr std::uint64_t mask = (std::uint64_t{1} << 51) - 1;
    return {y[0] & mask, (y[0] >> 51 | y[1] << 13) & mask, (y[1] >> 38 | y[2] << 26) & mask,
            (y[2] >> 25 | y[3] << 39) & mask, y[3] >> 12};
  }
};

// ---- Verification

#pragma clang attribute push(__attribute__((target("avx2,fma"))), apply_to = function)

template <int Bits>
std::array<int, lanes> digits_at(std::size_t index, const std::array<Scalars, lanes>& scalars,
                                 Digits<Bits> Scalars::* which) {
  return {(scalars[0].*which)[index], (scalars[1].*which)[index], (scalars[2].*which)[index],
          (scalars[3].*which)[index]};
}

// Bit i of the result tells whether (v s) B - u A - v R is neutral in lane i.
unsigned are_satisfied(const std::array<Scalars, lanes>& scalars, const avx2::Points& a, const avx2::Points& r) {
  const avx2::BaseMultiples& base_multiples = avx2::BaseMultiples::get();
  const avx2::Multiples a_multiples(a);
  const avx2::Multiples r_multiples(r);
  // The base point's scalar is twice as long: its upper half goes with multiples of 2^128 B.
  std::size_t digits = 32;
  for (const Scalars& each : scalars) digits = std::max(digits, static_cast<std::size_t>(each.digits));

  avx2::Points sum = avx2::neutral_points();
  for (std::size_t i = digits; i-- > 0;) {
    if (i + 1 != digits) avx2::double_points(sum, 4);
    std::array<int, lanes> u = digits_at(i, scalars, &Scalars::u);
    for (std::size_t lane = 0; lane < lanes; ++lane)
      if (!scalars[lane].u_is_negative) u[lane] = -u[lane];
    avx2::add(sum, a_multiples.times(u), avx2::Next::add);
    std::array<int, lanes> v = digits_at(i, scalars, &Scalars::v);
    for (int& digit : v) digit = -digit;
    const bool base_follows = i % 2 == 0 && i < 32;
    avx2::add(sum, r_multiples.times(v), base_follows ? avx2::Next::add : avx2::Next::twice);
    if (base_follows) {
      avx2::add(sum, base_multiples.times(digits_at(i / 2, scalars, &Scalars::vs), 0), avx2::Next::add);
      avx2::add(sum, base_multiples.times(digits_at(i / 2 + 16, scalars, &Scalars::vs), 1), avx2::Next::twice);
    }
  }
  return avx2::are_neutral(sum);
}

#pragma clang attribute pop

std::array<bool, lanes> verify_four(const std::array<const SignedItem*, lanes>& items,
                                    avx2::FindRelation find_relation) {
  std::array<bool, lanes> valid;
  std::array<avx2::Encoded, 2> encoded;  // A and R
  for (std::size_t i = 0; i < lanes; ++i) {
    const EncodedPoint a(items[i]->key.bytes.data());
    const EncodedPoint r(items[i]->signature.bytes.data());
    const Words64 s = load_words(items[i]->signature.bytes.data() + 32);
    valid[i] = is_below(s, group_order) && a.may_be_valid() && r.may_be_valid();
    encoded[0].y[i] = a.y_limbs();
    encoded[0].x_is_odd[i] = a.x_is_odd;
    encoded[1].y[i] = r.y_limbs();
    encoded[1].x_is_odd[i] = r.x_is_odd;
  }
  const std::array<avx2::Decoded, 2> points = avx2::decode(encoded);
  const std::array<Scalars, lanes> scalars = {Scalars(*items[0], find_relation), Scalars(*items[1], find_relation),
                                              Scalars(*items[2], find_relation), Scalars(*items[3], find_relation)};
  const unsigned satisfied = are_satisfied(scalars, points[0].points, points[1].points);
  for (std::size_t i = 0; i < lanes; ++i)
    valid[i] = valid[i] && points[0].valid[i] && points[1].valid[i] && (satisfied >> i & 1) != 0;
  return valid;
}

}  // namespace

void avx2::verify(std::span<const SignedItem> items, std::span<std::uint8_t> valid, FindRelation find_relation) {
  for (std::size_t first = 0; first < items.size(); first += lanes) {
    // Lanes that are left over repeat the last item.
    std::array<const SignedItem*, lanes> group;
    for (std::size_t i = 0; i < lanes; ++i) group[i] = &items[std::min(first + i, items.size() - 1)];
    const std::array<bool, lanes> results = verify_four(group, find_relation);
    for (std::size_t i = 0; i < lanes && first + i < items.size(); ++i) valid[first + i] = results[i] ? 1 : 0;
  }
}

void verify_avx2(std::span<const SignedItem> items, std::span<std::uint8_t> valid) {
  avx2::verify(items, valid, half_relation);
}

}  // namespace zef::crypto::ed25519
