#include "crypto/sha256_many.h"

#include <gtest/gtest.h>

#include <random>

#include "crypto/sha256.h"

namespace zef::crypto {
namespace {

class Sha256Many : public ::testing::Test {
 protected:
  Sha256Many() {
    for (auto& byte : text_) byte = static_cast<std::uint8_t>(random_());
  }

  // A message of its own place in the text, cut anywhere.
  HashInput input(std::size_t size) {
    const ByteView message = ByteView(text_).subspan(random_() % 500, size);
    const std::size_t cut = random_() % (size + 1);
    return {message.first(cut), message.subspan(cut)};
  }

  static void expect_hashes(const std::vector<HashInput>& inputs) {
    std::vector<Hash> hashes(inputs.size());
    sha256_many(inputs, hashes);
    for (std::size_t i = 0; i < inputs.size(); ++i)
      ASSERT_EQ(hashes[i], sha256(inputs[i].first, inputs[i].second))
          << i << " of " << inputs.size() << ": " << inputs[i].first.size() << " and " << inputs[i].second.size()
          << " bytes";
  }

  std::mt19937_64 random_{1};
  Bytes text_ = Bytes(3000);
};

TEST_F(Sha256Many, hashes_messages_of_every_length) {
  for (std::size_t size = 0; size <= 300; ++size) {
    std::vector<HashInput> inputs;
    for (int i = 0; i < 16; ++i) inputs.push_back(input(size));
    expect_hashes(inputs);
  }
}

TEST_F(Sha256Many, hashes_any_number_of_messages_of_different_lengths) {
  for (std::size_t count = 0; count <= 40; ++count)
    for (const std::size_t size_max : {70, 300, 2000}) {
      std::vector<HashInput> inputs;
      while (inputs.size() < count) inputs.push_back(input(random_() % size_max));
      expect_hashes(inputs);
    }
}

TEST_F(Sha256Many, hashes_pieces_that_are_empty_or_end_with_a_block) {
  const ByteView text = text_;
  std::vector<HashInput> inputs{{}, {text.first(0), text.first(0)}};
  for (const std::size_t first : {0, 1, 63, 64, 65, 128})
    for (const std::size_t second : {0, 1, 54, 55, 56, 63, 64, 65, 119, 120})
      inputs.push_back({text.first(first), text.subspan(500, second)});
  expect_hashes(inputs);
}

// Each message is an allocation of its own, so that the sanitizer sees a read outside.
TEST_F(Sha256Many, reads_nothing_else) {
  std::vector<Bytes> pieces;
  for (std::size_t size = 1; size <= 130; ++size) pieces.emplace_back(size, static_cast<std::uint8_t>(size));
  std::vector<HashInput> inputs;
  for (std::size_t i = 0; i < pieces.size(); ++i) inputs.push_back({pieces[i], pieces[pieces.size() - 1 - i]});
  expect_hashes(inputs);
}

}  // namespace
}  // namespace zef::crypto
