// The stored format of records and of batches between workers. A change of any byte fails here, as stored logs could
// not be read any more. A new record comes last in the variant, and the lines that this test prints for it go into
// record_format.txt (docs/internals/contributing.md, "Changing what is stored or sent").
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <set>

#include "protocol/testing/generate.h"
#include "shard/records.h"

template <>
inline constexpr std::size_t zef::protocol::testing::first_alternatives<zef::shard::SentEffect> = 2;

namespace zef::shard {
namespace {

struct Line {
  std::string_view type;
  std::uint64_t seed;
  std::string_view hex;
};
constexpr Line lines[] = {
#include "shard/record_format.txt"
};

template <class T>
T value_of_seed(std::uint64_t seed, bool all_alternatives = false) {
  protocol::testing::Source source(seed, all_alternatives);
  return protocol::testing::generate<T>(source);
}

template <std::size_t I = 0>
std::optional<Bytes> record_bytes(std::string_view type, std::uint64_t seed) {
  if constexpr (I == std::variant_size_v<Record>) {
    return std::nullopt;
  } else {
    using T = std::variant_alternative_t<I, Record>;
    if (codec::type_name<T> != type) return record_bytes<I + 1>(type, seed);
    return codec::encode(Record(std::in_place_index<I>, value_of_seed<T>(seed)));
  }
}

std::optional<Bytes> bytes_of(std::string_view type, std::uint64_t seed) {
  if (type == codec::type_name<EffectBatch>) return codec::encode(value_of_seed<EffectBatch>(seed));
  return record_bytes(type, seed);
}

// Fails with the lines that are missing.
template <std::size_t I = 0>
void expect_all_records(const std::set<std::string_view>& types) {
  if constexpr (I < std::variant_size_v<Record>) {
    const std::string_view type = codec::type_name<std::variant_alternative_t<I, Record>>;
    for (std::uint64_t seed = 1; seed <= 2 && !types.contains(type); ++seed)
      ADD_FAILURE() << fmt::format("{{\"{}\", {}, \"{}\"}},", type, seed, to_hex(*bytes_of(type, seed)));
    expect_all_records<I + 1>(types);
  }
}

TEST(RecordFormat, has_not_changed) {
  std::set<std::string_view> types;
  for (const Line& line : lines) {
    types.insert(line.type);
    const auto bytes = bytes_of(line.type, line.seed);
    ASSERT_TRUE(bytes.has_value()) << line.type;
    EXPECT_EQ(to_hex(*bytes), line.hex) << fmt::format("{{\"{}\", {}, \"{}\"}},", line.type, line.seed, to_hex(*bytes));
  }
  expect_all_records(types);
}

TEST(RecordFormat, openings_without_a_late_window_have_not_changed) {
  const OpeningPosition position{.epoch = Epoch(1), .left = true, .window = false};
  const SentEffect effect = sent({.proof = 2, .sequence_number = SequenceNumber(3), .ordinal = 4}, position);
  EXPECT_EQ(to_hex(codec::encode(effect)), "0302000000030000000000000004000000010000000000000001");
  EXPECT_EQ(certified(*codec::decode<SentEffect>(codec::encode(effect)))->place, position);
  const Open open{.new_id = Uid({0, 3})};
  EXPECT_EQ(to_hex(codec::encode(with_position(open, position))),
            "05" + to_hex(codec::encode(open)) + "010000000000000001");
}

TEST(RecordFormat, every_record_decodes_to_what_was_encoded_and_nothing_shorter_or_longer) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    Bytes bytes = codec::encode(value_of_seed<Record>(seed, true));
    const auto record = codec::decode<Record>(bytes);
    ASSERT_TRUE(record.has_value()) << "seed " << seed;
    EXPECT_EQ(codec::encode(*record), bytes);
    EXPECT_FALSE(codec::decode<Record>(ByteView(bytes).first(bytes.size() - 1)).has_value());
    bytes.push_back(0);
    EXPECT_FALSE(codec::decode<Record>(bytes).has_value());
  }
}

}  // namespace
}  // namespace zef::shard
