// Every kernel against libsodium. ZEF_SIGNATURE_CASES asks for more signatures than the default.
#include "crypto/ed25519/dispatch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <random>
#include <string>

#include "crypto/ed25519/inverse.h"
#include "crypto/ed25519/testing/field_reference.h"
#include "crypto/ed25519/testing/signature_cases.h"

namespace zef::crypto::ed25519 {
namespace {

std::span<const VerifyPath> vector_paths() { return available_verify_paths().subspan(1); }

// Calls `verify(path, items, valid)` on every path, with batches of all sizes that are divided differently.
void expect_like_libsodium(std::uint64_t seed, std::size_t count, const auto& verify) {
  if (vector_paths().empty()) GTEST_SKIP() << "this CPU has no vector path";
  if (const char* wanted = std::getenv("ZEF_SIGNATURE_CASES")) count = std::stoul(wanted);
  constexpr std::array<std::size_t, 20> sizes{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 1, 2, 1, 2, 1, 21, 1, 139};
  SignatureCases source(seed);
  for (std::size_t done = 0, batch = 0; done < count; ++batch) {
    const std::vector<SignatureCase> cases = source.next(sizes[batch % sizes.size()]);
    const std::vector<SignedItem> items = items_of(cases);
    std::vector<std::uint8_t> expected;
    for (const SignatureCase& one : cases) expected.push_back(one.is_valid() ? 1 : 0);
    expected.push_back(7);  // nothing is written beyond the end
    for (const VerifyPath path : vector_paths()) {
      std::vector<std::uint8_t> valid(expected.size(), 7);
      verify(path, items, std::span(valid).first(items.size()));
      ASSERT_EQ(valid, expected) << name_of(path) << ", " << items.size() << " items after " << done;
    }
    done += cases.size();
  }
}

auto with_tables_of(const TableShape& shape) {
  return [&shape](VerifyPath path, std::span<const SignedItem> items, std::span<std::uint8_t> valid) {
    std::vector<PublicKey> keys;
    for (const SignedItem& item : items) keys.push_back(item.key);
    TableMemory memory(shape, keys.size());
    make_key_tables(path, shape, keys, memory.tables());
    for (std::size_t i = 0; i < keys.size(); ++i) EXPECT_EQ(memory.tables()[i].is_usable, is_usable(keys[i]));
    verify_with_tables(path, shape, items, memory.tables(), valid);
  };
}

TEST(Kernels, accept_what_libsodium_accepts) {
  expect_like_libsodium(1, 1000, [](auto path, auto& items, auto valid) { verify_without_tables(path, items, valid); });
}

TEST(Kernels, accept_the_same_where_no_short_relation_is_found) {
  std::mt19937_64 random(1);
  expect_like_libsodium(2, 500, [&](auto path, auto& items, auto valid) {
    verify_without_tables(path, items, valid, static_cast<std::uint8_t>(random()));
  });
}

TEST(Kernels, accept_the_same_with_small_tables) { expect_like_libsodium(3, 500, with_tables_of(small_key_shape)); }

TEST(Kernels, accept_the_same_with_large_tables) { expect_like_libsodium(4, 240, with_tables_of(large_key_shape)); }

TEST(Kernels, accept_empty_batches) {
  for (const VerifyPath path : vector_paths()) {
    verify_without_tables(path, {}, {});
    make_key_tables(path, small_key_shape, {}, {});
    verify_with_tables(path, small_key_shape, {}, {}, {});
  }
}

// Lanes share an inversion, so a table that led off the curve could spoil the verdicts of the other lanes.
TEST(Kernels, give_an_unusable_key_the_table_of_the_base_point) {
  std::array<PublicKey, 3> keys;
  keys[0].bytes.fill(0x66);  // the base point: y = 4/5, with an even x
  keys[0].bytes[0] = 0x58;
  keys[1].bytes = {2};  // not on the curve
  keys[2].bytes = {1};  // neutral
  for (const VerifyPath path : vector_paths()) {
    std::vector<std::vector<std::uint64_t>> words;
    TableMemory memory(small_key_shape, keys.size());
    for (const KnownKey& table : memory.tables()) std::fill_n(table.words, small_key_shape.words(), 0);
    make_key_tables(path, small_key_shape, keys, memory.tables());
    for (const KnownKey& table : memory.tables()) {
      EXPECT_EQ(table.is_usable, words.empty()) << name_of(path);
      words.emplace_back(table.words, table.words + small_key_shape.words());
      EXPECT_EQ(words.back(), words.front()) << name_of(path);
    }
  }
}

TEST(Kernels, use_one_table_for_many_items) {
  SignatureCases source(2);
  std::vector<SignatureCase> cases = source.next(1);
  while (!cases[0].is_valid()) cases = source.next(1);
  cases.resize(20, cases[0]);
  cases[13].message.push_back(0);
  std::vector<std::uint8_t> expected(cases.size(), 1);
  expected[13] = 0;
  for (const VerifyPath path : vector_paths()) {
    TableMemory memory(small_key_shape, 1);
    make_key_tables(path, small_key_shape, std::span(&cases[0].key, 1), memory.tables());
    std::vector<std::uint8_t> valid(cases.size(), 7);
    verify_with_tables(path, small_key_shape, items_of(cases), std::vector(cases.size(), memory.tables()[0]), valid);
    EXPECT_EQ(valid, expected) << name_of(path);
  }
}

TEST(Kernels, have_spare_lanes_only_in_a_partly_filled_vector) {
  for (const VerifyPath path : vector_paths()) {
    std::vector<std::size_t> spare;
    for (std::size_t count = 0; count <= 8; ++count) spare.push_back(spare_lanes(path, count));
    const std::vector<std::size_t> of_four{0, 0, 0, 1, 0, 0, 0, 1, 0};
    const std::vector<std::size_t> of_eight{0, 0, 0, 1, 0, 3, 2, 1, 0};
    EXPECT_EQ(spare, path == VerifyPath::avx2 ? of_four : of_eight) << name_of(path);
  }
}

TEST(FieldInverse, gives_one_when_multiplied_with_its_argument) {
  constexpr std::uint64_t limb_max = (std::uint64_t{1} << 51) - 1;
  std::vector<Limbs51> numbers;
  for (std::size_t bit = 0; bit < 255; ++bit) {
    Limbs51 power{};
    power[bit / 51] = std::uint64_t{1} << bit % 51;
    numbers.insert(numbers.end(), {power, reference::negate(power), Limbs51{bit + 1}, reference::negate({bit + 1})});
  }
  std::mt19937_64 random(1);
  for (int i = 0; i < 3000; ++i) {
    Limbs51 any;
    for (std::uint64_t& limb : any) limb = std::array{std::uint64_t{0}, limb_max, random(), random()}[random() % 4];
    for (std::uint64_t& limb : any) limb &= limb_max;
    if (reference::reduce(any) != Limbs51{}) numbers.push_back(reference::reduce(any));
  }
  for (const Limbs51& x : numbers) {
    const Limbs51 inverse = field_inverse(x);
    ASSERT_EQ(reference::multiply(x, inverse), Limbs51{1}) << testing::PrintToString(x);
    for (const std::uint64_t limb : inverse) ASSERT_LE(limb, limb_max);
  }
}

}  // namespace
}  // namespace zef::crypto::ed25519
