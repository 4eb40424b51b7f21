#include "net/tls_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/temp_directory.h"
#include "files/files.h"

namespace zef::net {
namespace {

using std::chrono::seconds;

class TlsKeysTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(make_internal_ca(directory_.path()));
    renew();
    auto opened = TlsKeys::open(executor_, files_);
    ASSERT_TRUE(opened) << opened.error().message;
    keys_ = std::move(*opened);
  }
  void renew() {
    const auto made = make_node_certificate(directory_.path(), "w0", {.renew = true, .valid = std::chrono::days(30)});
    ASSERT_TRUE(made) << made.error().message;
    files_ = *made;
  }

  zef::testing::TempDirectory directory_;
  zef::testing::ManualExecutor executor_;
  TlsFiles files_;
  std::shared_ptr<TlsKeys> keys_;
};

TEST_F(TlsKeysTest, new_files_are_used_within_ten_seconds) {
  const auto before = keys_->current();
  renew();
  EXPECT_EQ(keys_->current(), before);
  executor_.advance(seconds(10));
  const auto after = keys_->current();
  EXPECT_NE(after, before);
  executor_.advance(seconds(10));
  EXPECT_EQ(keys_->current(), after);
}

TEST_F(TlsKeysTest, files_that_do_not_fit_together_change_nothing_until_they_do) {
  const auto before = keys_->current();
  const auto old_key = files::read_file(files_.key, 1U << 20);
  ASSERT_TRUE(old_key);
  renew();
  const auto new_key = files::read_file(files_.key, 1U << 20);
  ASSERT_TRUE(new_key);
  ASSERT_TRUE(files::write_file(files_.key, *old_key, 0600));  // as in the middle of a renewal
  executor_.advance(seconds(10));
  EXPECT_EQ(keys_->current(), before);
  ASSERT_TRUE(files::write_file(files_.key, *new_key, 0600));
  executor_.advance(seconds(10));
  EXPECT_NE(keys_->current(), before);
}

TEST_F(TlsKeysTest, a_renewed_certificate_ends_when_it_was_told_to) {
  const auto end = end_of_certificate(files_.certificate);
  ASSERT_TRUE(end);
  const auto days = std::chrono::round<std::chrono::days>(*end - std::chrono::system_clock::now());
  EXPECT_EQ(days.count(), 30);
}

TEST_F(TlsKeysTest, a_distant_expiry_stays_in_the_future) {
  ASSERT_TRUE(make_node_certificate(directory_.path(), "w0", {.renew = true, .valid = std::chrono::days(365 * 400)}));
  EXPECT_GT(end_of_certificate(files_.certificate).value(), std::chrono::system_clock::now() + std::chrono::years(100));
}

TEST_F(TlsKeysTest, an_unreadable_file_is_reported_with_its_cause) {
  const auto other = directory_.path() / "other";
  const auto error_of = [](const PublicTlsFiles& files) {
    const auto loaded = TlsContext::load(files);
    return loaded ? std::string() : loaded.error().message;
  };
  EXPECT_THAT(error_of({other, files_.key}), ::testing::HasSubstr("No such file"));
  ASSERT_TRUE(files::write_file(other, to_bytes("not a certificate"), 0600));
  EXPECT_THAT(error_of({other, files_.key}), ::testing::HasSubstr("unencrypted PEM file"));
  EXPECT_THAT(error_of({files_.certificate, other}), ::testing::HasSubstr("unencrypted PEM file"));
}

}  // namespace
}  // namespace zef::net
