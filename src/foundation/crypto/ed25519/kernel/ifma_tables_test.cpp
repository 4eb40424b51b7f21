#include "crypto/ed25519/kernel/tables.h"

#include <sodium.h>

#include "crypto/ed25519/kernel/encoding.h"
#include "crypto/ed25519/kernel/scalar.h"
#include "crypto/ed25519/testing/ifma_fixture.h"

namespace zef::crypto::ed25519::ifma {
namespace {

using Bytes32 = std::array<std::uint8_t, 32>;
using Words512 = std::array<std::uint64_t, 8>;

// Points of the prime-order group, and scalars, in the form of libsodium and in that of the functions tested.
class IfmaTables : public IfmaTest {
 protected:
  void SetUp() override;
  void expect_products(const Factors& products);

  std::array<Bytes32, lane_count> encoded_points_;
  std::array<Bytes32, lane_count> scalar_bytes_;
  AffinePoint points_;
  Scalar scalars_;
};

ZEF_KERNEL_FUNCTIONS_BEGIN

void IfmaTables::SetUp() {
  IfmaTest::SetUp();
  if (IsSkipped()) return;
  std::array<Lanes, 8> wide;
  for (Lanes& word : wide) assign(word, extreme_numbers(random_, ~std::uint64_t{0}));
  scalars_ = reduce(wide);
  Rows rows;
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    const Words512 words = lane_of(wide, lane);
    crypto_core_ed25519_scalar_reduce(scalar_bytes_[lane].data(), reinterpret_cast<const unsigned char*>(words.data()));
    Bytes32 seed;
    for (std::uint8_t& byte : seed) byte = static_cast<std::uint8_t>(random_());
    std::array<std::uint8_t, crypto_sign_SECRETKEYBYTES> secret;
    crypto_sign_seed_keypair(encoded_points_[lane].data(), secret.data(), seed.data());
    rows[lane] = encoded_points_[lane].data();
  }
  Encoding encoding = load_four(rows, 0);
  const Mask x_is_odd = are_negative(encoding[3]);
  encoding[3] &= ~std::uint64_t{0} >> 1;
  const Encoded encoded{{{regroup<64, 51, 5>(encoding)}}, x_is_odd};
  std::array<AffinePoint, 2> points;
  EXPECT_EQ(decode({encoded, encoded}, points), (std::array{all_lanes, all_lanes}));
  points_ = points[0];
}

void IfmaTables::expect_products(const Factors& products) {
  const TightElement inverse_z = invert(carry_tight(products.f * products.g));
  const Element x = carry(products.e * products.f);
  const Element y = carry(products.g * products.h);
  const Encoding encoding = encode(carry(x * inverse_z), carry(y * inverse_z));
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    Bytes32 expected;
    ASSERT_EQ(
        crypto_scalarmult_ed25519_noclamp(expected.data(), scalar_bytes_[lane].data(), encoded_points_[lane].data()),
        0);
    Bytes32 found;
    std::memcpy(found.data(), lane_of(encoding, lane).data(), found.size());
    EXPECT_EQ(found, expected) << lane;
  }
}

struct Memory {
  explicit Memory(const TableShape& shape) : words(lane_count * shape.words()) {
    for (std::size_t lane = 0; lane < lane_count; ++lane)
      readable[lane] = writable[lane] = words.data() + lane * shape.words();
  }

  std::vector<std::uint64_t> words;
  WritableTables writable;
  Tables readable;
};

TEST_F(IfmaTables, quick_ones_multiply_points_by_scalars) {
  const Memory memory(quick_shape);
  make_quick_tables(points_, memory.writable);
  std::array<Digit, quick_shape.digits()> digits;
  split(scalars_, quick_shape, 0, digits);
  Factors sum{zero(), one(), one(), one()};
  for (std::size_t i = digits.size(); i-- > 0;) {
    double_times(sum, quick_shape.width);
    add_quick(sum, memory.readable, digits[i]);
  }
  expect_products(sum);

  // The same, negative, twice: back past zero.
  split(scalars_, quick_shape, all_lanes, digits);
  Factors minus_twice{zero(), one(), one(), one()};
  for (std::size_t i = digits.size(); i-- > 0;) {
    double_times(minus_twice, quick_shape.width);
    add_quick(minus_twice, memory.readable, digits[i]);
    add_quick(minus_twice, memory.readable, digits[i]);
  }
  const Addend addend = to_addend(to_augend(minus_twice));
  const Factors minus = to_augend(sum) + addend;
  expect_products({carry(columns(zero()) - columns(minus.e)), minus.f, minus.g, minus.h});
}

TEST_F(IfmaTables, affine_ones_multiply_points_by_scalars_in_parts) {
  for (const TableShape& shape : {TableShape{.width = 4, .digits_a_part = 8, .parts = 8, .entry_words = 16},
                                  TableShape{.width = 6, .digits_a_part = 43, .parts = 1, .entry_words = 16},
                                  TableShape{.width = 8, .digits_a_part = 11, .parts = 3, .entry_words = 20}}) {
    const Memory memory(shape);
    make_affine_tables(points_, shape, memory.writable);
    std::vector<Digit> digits(shape.digits());
    split(scalars_, shape, 0, digits);
    Factors sum{zero(), one(), one(), one()};
    for (std::size_t i = shape.digits_a_part; i-- > 0;) {
      double_times(sum, shape.width);
      for (std::size_t part = 0; part < shape.parts; ++part)
        add_affine(sum, memory.readable, digits[part * shape.digits_a_part + i]);
    }
    expect_products(sum);
  }
}

ZEF_KERNEL_FUNCTIONS_END

}  // namespace
}  // namespace zef::crypto::ed25519::ifma
