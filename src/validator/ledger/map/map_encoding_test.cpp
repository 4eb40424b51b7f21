#include <gtest/gtest.h>

#include "ledger/map/map_objects.h"
#include "ledger/wal/segment.h"

namespace zef::ledger {
namespace {

// Only a flip in the nonce's marker may pass, and only in an unanchored head. It changes nothing else.
template <class T>
void expect_flips_detected(const Bytes& intact, auto decode, std::size_t harmless_bytes) {
  const T original = decode(intact).value();
  std::size_t passed = 0;
  for (std::size_t i = 0; i < intact.size(); ++i) {
    Bytes bytes = intact;
    bytes[i] ^= static_cast<std::uint8_t>(1U << (i % 8));
    auto decoded = decode(bytes);
    if (!decoded) continue;
    ++passed;
    decoded->nonce = original.nonce;
    ASSERT_TRUE(*decoded == original) << "byte " << i;
  }
  EXPECT_EQ(passed, harmless_bytes);
}

TEST(MapEncoding, no_flipped_bit_changes_a_group_or_a_head) {
  const WorkerId worker{{1}};
  ShardGroup group{.entries = std::vector<ShardEntry>(group_size)};
  group.entries[0] = {.owner = worker, .epoch = 1, .lineage = {{worker, 1, 7, std::nullopt, 5, 6}}};
  expect_flips_detected<ShardGroup>(encode_group(group), [](ByteView bytes) { return decode_group(0, bytes); }, 0);
  for (const std::uint32_t version : {unanchored_head_version, head_version, rotating_head_version}) {
    const WorkerHead head{.version = version, .worker = worker, .trim = 64};
    expect_flips_detected<WorkerHead>(
        encode_head(head), [&](ByteView bytes) { return decode_head(worker, bytes); },
        version == unanchored_head_version ? 5 : 0);
  }
}

TEST(MapEncoding, errors_advise_restoring_only_immutable_objects) {
  EXPECT_TRUE(decode_group(0, {}).error().message.contains("Do not restore"));
  EXPECT_TRUE(decode_head({}, {}).error().message.contains("Do not restore"));
  EXPECT_TRUE(decode_slot_of({}, 0, {}).error().message.contains("restore this object"));
}

TEST(MapEncoding, an_unanchored_head_is_that_of_earlier_releases) {
  WorkerHead head{.version = unanchored_head_version, .worker = WorkerId{{1}}, .trim = 64};
  EXPECT_TRUE(decode_head(head.worker, codec::encode(head)).value() == head);
  EXPECT_EQ(codec::decode<WorkerHead>(encode_head(head)).value().trim, 64U);
  head.version = head_version;
  EXPECT_FALSE(codec::decode<WorkerHead>(encode_head(head)).has_value());
}

}  // namespace
}  // namespace zef::ledger
