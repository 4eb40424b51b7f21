#include <gtest/gtest.h>

#include <set>
#include <unordered_set>

#include "crypto/sha256.h"
#include "protocol/effects.h"
#include "protocol/testing/generate.h"
#include "protocol/uid_digest.h"

namespace zef::protocol {
namespace {

TEST(Uid, has_a_text_form_that_leads_back) {
  EXPECT_EQ(Uid({3, 0, 17}).text(), "3/0/17");
  EXPECT_EQ(Uid::parse("3/0/17"), Uid({3, 0, 17}));
  EXPECT_EQ(Uid::parse("18446744073709551615"), Uid::genesis(~0ULL));
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    testing::Source source(seed);
    const auto uid = testing::generate<Uid>(source);
    EXPECT_EQ(Uid::parse(uid.text()), uid);
  }
}

TEST(Uid, refuses_text_that_is_no_uid) {
  for (const char* text : {"", "/", "1/", "/1", "1//2", "a", "1/-2", "+1", " 1", "1 ", "18446744073709551616", "0x1"})
    EXPECT_EQ(Uid::parse(text), std::nullopt) << text;
  std::string deep = "0";
  for (std::size_t i = 1; i < Uid::depth_max; ++i) deep += "/0";
  EXPECT_TRUE(Uid::parse(deep).has_value());
  EXPECT_EQ(Uid::parse(deep + "/0"), std::nullopt);
}

TEST(Uid, knows_its_parent_and_child) {
  const Uid child = Uid::genesis(4).child(SequenceNumber(9));
  EXPECT_EQ(child, Uid({4, 9}));
  EXPECT_EQ(child.parent(), Uid::genesis(4));
  EXPECT_EQ(Uid::genesis(4).parent(), std::nullopt);
}

// Uids of more than two numbers keep them elsewhere.
TEST(Uid, copies_and_moves_whatever_its_depth) {
  for (std::size_t depth = 1; depth <= Uid::depth_max; ++depth) {
    std::vector<std::uint64_t> parts(depth, depth);
    const Uid first(parts);
    for (const Uid& other : {Uid::genesis(1), Uid({1, 2}), Uid({1, 2, 3})}) {
      Uid copy = other;
      copy = first;
      EXPECT_EQ(copy, first);
      Uid moved = other;
      moved = std::move(copy);
      EXPECT_EQ(moved, first);
      copy = moved;  // a moved-from Uid can be used again
      EXPECT_EQ(copy, first);
      const Uid& same = copy;
      copy = same;
      EXPECT_EQ(copy, first);
      EXPECT_EQ(Uid(std::move(copy)), first);
    }
    parts.back() = 0;
    EXPECT_LT(Uid(parts), first);
  }
}

// Without a key, a mixing function over the parts can be inverted: the second part takes back what the first one did.
TEST(Uid, does_not_share_a_hash_with_others_that_were_made_to) {
  const auto mixed = [](std::uint64_t state) {
    state += 0x9e3779b97f4a7c15;
    state = (state ^ (state >> 30)) * 0xbf58476d1ce4e5b9;
    state = (state ^ (state >> 27)) * 0x94d049bb133111eb;
    return state ^ (state >> 31);
  };
  std::unordered_set<Uid> uids;
  for (std::uint64_t part = 0; part < 2000; ++part) uids.insert(Uid({part, mixed(2 ^ part) ^ 12345}));
  for (std::size_t bucket = 0; bucket < uids.bucket_count(); ++bucket) EXPECT_LT(uids.bucket_size(bucket), 16U);
}

TEST(Uid, every_part_and_their_number_count_in_its_hash) {
  std::set<std::size_t> hashes;
  for (std::size_t depth = 1; depth <= Uid::depth_max; ++depth) {
    std::vector<std::uint64_t> parts(depth);
    hashes.insert(std::hash<Uid>{}(Uid(parts)));
    for (std::uint64_t& part : parts) {
      part = 1;
      hashes.insert(std::hash<Uid>{}(Uid(parts)));
      part = 0;
    }
  }
  EXPECT_EQ(hashes.size(), Uid::depth_max + Uid::depth_max * (Uid::depth_max + 1) / 2);
}

TEST(Uid, decodes_only_1_to_32_numbers) {
  EXPECT_EQ(codec::decode<Uid>(Bytes{0}).error(), codec::DecodeError::out_of_range);
  Bytes bytes(1 + 8 * 33);
  bytes[0] = 33;
  EXPECT_EQ(codec::decode<Uid>(bytes).error(), codec::DecodeError::too_long);
  bytes[0] = 32;
  bytes.resize(1 + 8 * 32);
  EXPECT_EQ(codec::decode<Uid>(bytes)->depth(), 32U);
}

TEST(ShardId, is_ten_bits_of_the_hash_of_the_uid) {
  // First bytes of SHA-256(01 0000000000000000) and of SHA-256(02 0100000000000000 0200000000000000).
  EXPECT_EQ(shard_of(Uid::genesis(0)), ShardId(660));
  EXPECT_EQ(shard_of(Uid({1, 2})), ShardId(740));
}

TEST(ShardId, does_not_depend_on_earlier_calls) {
  for (std::uint64_t i = 0; i < 10'000; ++i)
    for (const Uid& uid :
         {Uid::genesis(i), Uid({i, 0}), Uid({i, 0, 0}), Uid({i, 0, 0, 0}), Uid::genesis(i), Uid({i / 2, 0})})
      ASSERT_EQ(shard_of(uid), shard_of_digest(uid_digest(uid))) << uid.text();
}

TEST(ShardId, spreads_accounts_over_all_shards) {
  std::set<ShardId> reached;
  for (std::uint64_t i = 0; i < 16 * shard_count; ++i) reached.insert(shard_of(Uid::genesis(i)));
  EXPECT_EQ(reached.size(), shard_count);
}

TEST(SequenceNumber, beyond_2_to_the_63_minus_1_is_refused_by_the_decoder) {
  EXPECT_EQ(codec::decode<SequenceNumber>(codec::encode((1ULL << 63) - 1)), SequenceNumber((1ULL << 63) - 1));
  EXPECT_EQ(codec::decode<SequenceNumber>(codec::encode(1ULL << 63)).error(), codec::DecodeError::out_of_range);
}

TEST(Uid, digest_is_the_hash_of_its_encoding_at_every_depth) {
  for (Uid uid = Uid::genesis(0x0102030405060708);; uid = uid.child(SequenceNumber(uid.depth() * 1000))) {
    EXPECT_EQ(uid_digest(uid), crypto::sha256(codec::encode(uid))) << uid.text();
    if (uid.depth() == Uid::depth_max) break;
  }
}

}  // namespace
}  // namespace zef::protocol
