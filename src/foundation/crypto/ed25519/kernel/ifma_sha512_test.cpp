#include "crypto/ed25519/kernel/sha512.h"

#include <sodium.h>

#include "crypto/ed25519/testing/ifma_fixture.h"

namespace zef::crypto::ed25519::ifma {
namespace {

class IfmaSha512 : public IfmaTest {
 protected:
  void expect_hashes(const std::array<std::size_t, lane_count>& sizes);
};

ZEF_KERNEL_FUNCTIONS_BEGIN

void IfmaSha512::expect_hashes(const std::array<std::size_t, lane_count>& sizes) {
  std::array<Bytes, lane_count> messages;
  std::array<SignedItem, lane_count> items;
  Items pointers;
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    messages[lane].resize(sizes[lane]);
    for (auto& byte : messages[lane]) byte = static_cast<std::uint8_t>(random_());
    for (auto& byte : items[lane].key.bytes) byte = static_cast<std::uint8_t>(random_());
    for (auto& byte : items[lane].signature.bytes) byte = static_cast<std::uint8_t>(random_());
    items[lane].message = messages[lane];
    pointers[lane] = &items[lane];
  }
  const std::array<Lanes, 8> digests = hash(pointers);
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    Bytes stream(items[lane].signature.bytes.begin(), items[lane].signature.bytes.begin() + 32);
    append(stream, items[lane].key.view());
    append(stream, messages[lane]);
    std::array<std::uint64_t, 8> expected;
    crypto_hash_sha512(reinterpret_cast<unsigned char*>(expected.data()), stream.data(), stream.size());
    ASSERT_EQ(lane_of(digests, lane), expected) << "lane " << lane << ", " << sizes[lane] << " bytes";
  }
}

TEST_F(IfmaSha512, hashes_messages_of_every_length_around_blocks) {
  for (std::size_t size = 0; size < 330; ++size) {
    std::array<std::size_t, lane_count> sizes;
    sizes.fill(size);
    expect_hashes(sizes);
  }
}

TEST_F(IfmaSha512, hashes_messages_of_different_lengths_side_by_side) {
  for (int round = 0; round < 200; ++round) {
    std::array<std::size_t, lane_count> sizes;
    for (std::size_t& size : sizes) size = random_() % 1000;
    expect_hashes(sizes);
  }
}

ZEF_KERNEL_FUNCTIONS_END

}  // namespace
}  // namespace zef::crypto::ed25519::ifma
