#include "signer/watched_key.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "crypto/keys.h"

namespace zef::signer {
namespace {

using namespace std::chrono_literals;

struct TestDevice final : crypto::Signer {
  enum class State { signs, refuses, hangs };
  State state = State::signs;
  mutable int requests = 0;
  crypto::SigningKey key = crypto::SigningKey::generate();

  [[nodiscard]] const crypto::PublicKey& public_key() const override { return key.public_key(); }
  void request(ByteView message, Signed then) const override {
    ++requests;
    if (state == State::signs) then(key.sign(message));
    if (state == State::refuses) then(fail(ErrorKind::refused, "access denied"));
  }
};

struct WatchedKeyTest : ::testing::Test {
  zef::testing::ManualExecutor executor;
  std::unique_ptr<TestDevice> owned = std::make_unique<TestDevice>();
  TestDevice& device = *owned;
  WatchedKey key{executor,
                 std::move(owned),
                 {.name = "the KMS", .billed = true, .signatures_per_second_max = 10, .success_lasts = 60s}};

  // After so many seconds with a check in each.
  std::string error_after(int seconds) {
    Result<void> checked;
    for (int i = 0; i < seconds; ++i) {
      executor.advance(1s);
      checked = executor.run_until(key.check());
    }
    return checked ? "" : checked.error().message;
  }
};

TEST_F(WatchedKeyTest, signs_once_a_minute_while_it_is_checked_and_never_otherwise) {
  executor.advance(1h);
  EXPECT_EQ(device.requests, 0);
  EXPECT_EQ(error_after(600), "");
  EXPECT_EQ(device.requests, 10);
  EXPECT_EQ(key.billed(), 11U) << "with the signature that opened it";
}

TEST_F(WatchedKeyTest, reports_a_key_that_refuses_or_hangs_until_it_signs_again) {
  device.state = TestDevice::State::refuses;
  EXPECT_EQ(error_after(61), "access denied");
  device.state = TestDevice::State::signs;
  EXPECT_EQ(error_after(6), "");

  device.state = TestDevice::State::hangs;
  std::optional<Result<crypto::Signature>> signature;
  key.request(as_bytes("a root"), [&](Result<crypto::Signature> made) { signature = std::move(made); });
  EXPECT_EQ(error_after(6), "the KMS does not respond");
  EXPECT_FALSE(signature);
  device.state = TestDevice::State::signs;
  EXPECT_EQ(error_after(20), "");
  ASSERT_TRUE(signature);
  EXPECT_EQ(signature->error().kind, ErrorKind::unavailable);
}

TEST_F(WatchedKeyTest, keeps_to_its_rate_and_bounds_the_wait) {
  int refused = 0;
  for (int i = 0; i < 30; ++i)
    key.request(as_bytes("a root"), [&](const Result<crypto::Signature>& made) {
      if (made) return;
      EXPECT_THAT(made.error().message, ::testing::HasSubstr("--key-signatures-per-second"));
      ++refused;
    });
  EXPECT_EQ(refused, 9);
  executor.advance(999ms);
  EXPECT_EQ(device.requests, 10);
  EXPECT_EQ(error_after(2), "") << "a limit is no outage";
  EXPECT_EQ(device.requests, 21);
}

}  // namespace
}  // namespace zef::signer
