#include "base/keyed_hash.h"

#include <gtest/gtest.h>

#include <numeric>
#include <set>

#include "base/fixed_bytes.h"

namespace zef {
namespace {

std::uint64_t hash_of(const HashKey& key, std::size_t size) {
  Bytes bytes(size);
  std::iota(bytes.begin(), bytes.end(), std::uint8_t{0});
  SipHash hash(key);
  hash.add(bytes);
  return hash.finish();
}

// With the key 0 these are what CPython 3.11, whose strings use SipHash-1-3, says with PYTHONHASHSEED=0:
// hash(bytes(range(8))).
TEST(KeyedHash, is_sip_hash_1_3) {
  EXPECT_EQ(hash_of({0, 0}, 8), 0xead411e67ebe2eeaU);
  EXPECT_EQ(hash_of({0, 0}, 32), 0x31ef8061c910629bU);
  EXPECT_EQ(hash_of({0, 0}, 256), 0x31ae646afba70308U);
  EXPECT_EQ(hash_of({0x0706050403020100, 0x0f0e0d0c0b0a0908}, 16), 0xcc4fdd1a7d908b66U);
}

TEST(KeyedHash, every_byte_of_a_fixed_string_counts) {
  using Key = FixedBytes<struct KeyTag, 32>;
  std::set<std::size_t> hashes{std::hash<Key>{}(Key())};
  for (std::size_t i = 0; i < Key::size; ++i) {
    Key key;
    key.bytes[i] = 1;
    hashes.insert(std::hash<Key>{}(key));
  }
  EXPECT_EQ(hashes.size(), Key::size + 1);
}

TEST(KeyedHashDeathTest, has_one_key_for_the_life_of_a_process) {
  KeyedHash used;
  static_cast<void>(used.finish());
  EXPECT_DEATH(set_hash_key({1, 2}), "check failed");
}

}  // namespace
}  // namespace zef
