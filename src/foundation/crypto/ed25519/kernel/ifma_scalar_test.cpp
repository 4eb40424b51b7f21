#include "crypto/ed25519/kernel/relation.h"

#include <sodium.h>

#include "crypto/ed25519/constants.h"
#include "crypto/ed25519/testing/ifma_fixture.h"

namespace zef::crypto::ed25519::ifma {
namespace {

using Bytes32 = std::array<std::uint8_t, 32>;
using Words512 = std::array<std::uint64_t, 8>;

// The scalar of one lane, as libsodium takes it.
Bytes32 lane_bytes(const Scalar& scalar, std::size_t lane) {
  const auto limbs = lane_of(scalar, lane);
  Bytes32 bytes{};
  for (std::size_t bit = 0; bit < 256; ++bit)
    bytes[bit / 8] |= static_cast<std::uint8_t>((limbs[bit / 52] >> bit % 52 & 1) << bit % 8);
  return bytes;
}

Bytes32 reduced_scalar(const Words512& words) {
  Bytes32 result;
  crypto_core_ed25519_scalar_reduce(result.data(), reinterpret_cast<const unsigned char*>(words.data()));
  return result;
}
Bytes32 reduced_scalar(const Bytes32& bytes) {
  Words512 words{};
  std::memcpy(words.data(), bytes.data(), bytes.size());
  return reduced_scalar(words);
}
Bytes32 scalar_product(const Bytes32& a, const Bytes32& b) {
  Bytes32 result;
  crypto_core_ed25519_scalar_mul(result.data(), reduced_scalar(a).data(), reduced_scalar(b).data());
  return result;
}

class IfmaScalar : public IfmaTest {
 protected:
  // A multiple of L, or the number before or after it: where an estimated quotient is most likely to be wrong.
  Words512 near_multiple_of_order() {
    Words512 result{};
    for (std::size_t i = 0; i < 4; ++i) {
      const std::uint64_t factor = random_();
      unsigned __int128 carried = 0;
      for (std::size_t j = 0; j < 4; ++j) {
        carried += static_cast<unsigned __int128>(factor) * group_order[j] + result[i + j];
        result[i + j] = static_cast<std::uint64_t>(carried);
        carried >>= 64;
      }
      result[i + 4] = static_cast<std::uint64_t>(carried);
    }
    result[0] += random_() % 3 - 1;
    return result;
  }
};

ZEF_KERNEL_FUNCTIONS_BEGIN

void assign_lane(std::array<Lanes, 8>& words, std::size_t lane, const Words512& number) {
  for (std::size_t i = 0; i < 8; ++i) words[i][lane] = number[i];
}

TEST_F(IfmaScalar, reduces_like_libsodium) {
  for (int round = 0; round < 2000; ++round) {
    std::array<Lanes, 8> words;
    for (Lanes& word : words) assign(word, extreme_numbers(random_, ~std::uint64_t{0}));
    if (round % 2 == 0)
      for (std::size_t lane = 0; lane < lane_count; ++lane) assign_lane(words, lane, near_multiple_of_order());
    const Scalar result = reduce(words);
    for (std::size_t lane = 0; lane < lane_count; ++lane)
      ASSERT_EQ(lane_bytes(result, lane), reduced_scalar(lane_of(words, lane))) << round;
  }
}

TEST_F(IfmaScalar, multiplies_like_libsodium) {
  for (int round = 0; round < 1000; ++round) {
    Scalar a;
    Scalar b;
    for (Scalar* scalar : {&a, &b})
      for (std::size_t i = 0; i < 5; ++i)
        assign((*scalar)[i], extreme_numbers(random_, (std::uint64_t{1} << (i < 4 ? 52 : 48)) - 1));
    const Scalar result = multiply_modulo_order(a, b);
    for (std::size_t lane = 0; lane < lane_count; ++lane)
      ASSERT_EQ(lane_bytes(result, lane), scalar_product(lane_bytes(a, lane), lane_bytes(b, lane))) << round;
  }
}

// u = v h modulo L and modulo 8, so modulo 8L.
void expect_lane_relation(const Relation& relation, const Scalar& h, std::size_t lane) {
  const Bytes32 u = lane_bytes(relation.u, lane);
  const Bytes32 v = lane_bytes(relation.v, lane);
  const bool is_negative = relation.u_is_negative >> lane & 1;
  EXPECT_EQ(v[0] % 2, 1) << "v is odd";
  EXPECT_EQ(reduced_scalar(v), v) << "v is below L";

  Bytes32 expected = reduced_scalar(u);
  if (is_negative) crypto_core_ed25519_scalar_negate(expected.data(), expected.data());
  EXPECT_EQ(scalar_product(v, lane_bytes(h, lane)), expected);
  EXPECT_EQ(v[0] * lane_bytes(h, lane)[0] % 8, (is_negative ? 8 - u[0] % 8 : u[0]) % 8);

  for (const Bytes32& number : {u, v}) {
    double value = 0;
    for (std::size_t i = 32; i-- > 0;) value = value * 256 + number[i];
    EXPECT_LE(value, relation.size * 1.0001);
  }
}

TEST_F(IfmaScalar, finds_short_relations_modulo_eight_orders) {
  int short_ones = 0;  // all eight at most 2^130, a little more than half of 8L
  for (int round = 0; round < 1000; ++round) {
    std::array<Lanes, 8> words;
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      Words512 number;
      for (std::uint64_t& word : number) word = random_();
      if (round % 4 == 0) number = near_multiple_of_order();  // 0, 1 and L - 1, which has no short relation
      if (round % 4 == 1)                                     // other small numbers
        for (std::size_t i = round / 4 % 4; i < 8; ++i) number[i] = 0;
      assign_lane(words, lane, number);
    }
    const Scalar h = reduce(words);
    const Relation relation = find_relation(h);
    for (std::size_t lane = 0; lane < lane_count; ++lane) expect_lane_relation(relation, h, lane);
    if (HasFailure()) return;
    if (round % 4 > 1 && relation.size < 0x1p130) ++short_ones;
  }
  EXPECT_GT(short_ones, 400) << "of 500";
}

// Powers of two and simple fractions of 8L give huge quotients, or remainders that become short at once.
TEST_F(IfmaScalar, finds_true_relations_for_special_challenges) {
  std::vector<Words512> challenges;
  for (std::uint64_t i = 0; i < 20; ++i) {
    challenges.push_back({i});
    challenges.push_back({0, 0, i});
    challenges.push_back({group_order[0] - i, group_order[1], group_order[2], group_order[3]});
  }
  for (std::size_t bit = 0; bit < 252; ++bit) {
    Words512 power{};
    power[bit / 64] = std::uint64_t{1} << bit % 64;
    challenges.push_back(power);
    for (std::size_t i = 0; i < bit / 64; ++i) power[i] = ~std::uint64_t{0};
    challenges.push_back(power);
  }
  for (std::uint64_t divisor = 9; divisor < 2000; ++divisor) {
    Words512& quotient = challenges.emplace_back();
    unsigned __int128 rest = 0;
    for (std::size_t i = 4; i-- > 0;) {
      const std::uint64_t below = i > 0 ? group_order[i - 1] >> 61 : 0;
      rest = rest << 64 | (group_order[i] << 3 | below);
      quotient[i] = static_cast<std::uint64_t>(rest / divisor);
      rest %= divisor;
    }
  }
  for (std::size_t first = 0; first < challenges.size() && !HasFailure(); first += lane_count) {
    std::array<Lanes, 8> words;
    for (std::size_t lane = 0; lane < lane_count; ++lane)
      assign_lane(words, lane, challenges[(first + lane) % challenges.size()]);
    const Scalar h = reduce(words);
    const Relation relation = find_relation(h);
    for (std::size_t lane = 0; lane < lane_count; ++lane) expect_lane_relation(relation, h, lane);
  }
}

TEST_F(IfmaScalar, takes_the_challenge_itself_where_told_to) {
  std::array<Lanes, 8> words;
  for (Lanes& word : words) assign(word, extreme_numbers(random_, ~std::uint64_t{0}));
  const Scalar h = reduce(words);
  constexpr Mask full_length = 0x35;
  const Relation relation = find_relation(h, full_length);
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    expect_lane_relation(relation, h, lane);
    EXPECT_EQ(lane_bytes(relation.v, lane) == Bytes32{1}, (full_length >> lane & 1) != 0) << lane;
  }
}

ZEF_KERNEL_FUNCTIONS_END

}  // namespace
}  // namespace zef::crypto::ed25519::ifma
