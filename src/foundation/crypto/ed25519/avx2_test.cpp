#include "crypto/ed25519/avx2.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "crypto/ed25519/paths.h"
#include "crypto/ed25519/testing/signature_cases.h"

namespace zef::crypto::ed25519 {
namespace {

class VerifyAvx2 : public testing::Test {
 protected:
  void SetUp() override {
    if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("fma"))
      GTEST_SKIP() << "this processor lacks AVX2 or FMA";
  }

  // Groups of 1 to 70, so that valid and invalid ones share lanes in all ways.
  void expect_like_libsodium(std::size_t count, avx2::FindRelation find_relation) {
    for (std::size_t done = 0; done < count;) {
      const std::vector<SignatureCase> cases = cases_.next(1 + cases_.below(70));
      std::vector<std::uint8_t> valid(cases.size(), 7);
      avx2::verify(items_of(cases), valid, find_relation);
      for (std::size_t i = 0; i < cases.size(); ++i)
        ASSERT_EQ(valid[i], cases[i].is_valid() ? 1 : 0)
            << cases[i].kind << ", item " << i << " of " << cases.size() << " after " << done;
      done += cases.size();
    }
  }

  SignatureCases cases_{1};
};

// ZEF_AVX2_CASES asks for more of them.
TEST_F(VerifyAvx2, accepts_what_libsodium_accepts) {
  const char* count = std::getenv("ZEF_AVX2_CASES");
  expect_like_libsodium(count != nullptr ? std::stoul(count) : 500, half_relation);
}

TEST_F(VerifyAvx2, accepts_the_same_where_no_short_relation_is_found) {
  expect_like_libsodium(
      500, [](const Words64& h) { return h[0] % 3 == 0 ? half_relation(h) : HalfRelation{h, false, {1}}; });
}

TEST_F(VerifyAvx2, takes_any_number) {
  const std::vector<SignatureCase> cases = cases_.next(9);
  const std::vector<SignedItem> items = items_of(cases);
  for (std::size_t count = 0; count <= items.size(); ++count) {
    std::vector<std::uint8_t> valid(items.size(), 7);
    verify_avx2(std::span(items).first(count), std::span(valid).first(count));
    for (std::size_t i = 0; i < items.size(); ++i)
      EXPECT_EQ(valid[i], i >= count ? 7 : cases[i].is_valid() ? 1 : 0) << i << " of " << count;
  }
}

}  // namespace
}  // namespace zef::crypto::ed25519
