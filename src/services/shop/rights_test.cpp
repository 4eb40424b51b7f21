#include "shop/rights.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "files/files.h"
#include "protocol/address.h"
#include "shop/webhooks.h"

namespace zef::shop {
namespace {

using ::testing::HasSubstr;

const std::string secret(32, 'x');

class RightsTest : public ::testing::Test {
 protected:
  Result<Rights> read(const std::string& text, ::mode_t mode = 0600) {
    EXPECT_TRUE(files::write_file(directory_ / "tokens", as_bytes(text), mode));
    return Rights::read(directory_ / "tokens", {});
  }
  std::string entry(const std::string& name, const std::string& token) {
    return R"({"name": ")" + name + R"(", "token": ")" + token +
           R"(", "invoices": true, "pay_from": ["0"], "a_day": 5})";
  }
  zef::testing::TempDirectory directory_;
};

TEST_F(RightsTest, finds_who_asks) {
  const auto rights = read("[" + entry("shop", secret) + "," + entry("till", std::string(32, 'y')) + "]");
  ASSERT_TRUE(rights) << rights.error().message;
  ASSERT_NE(rights->find("Bearer " + secret), nullptr);
  EXPECT_EQ(rights->find("Bearer " + secret)->name, "shop");
  for (const char* scheme : {"bearer ", "BEARER ", "Bearer  "}) EXPECT_NE(rights->find(scheme + secret), nullptr);
  for (const std::string& wrong :
       std::vector<std::string>{secret, "Bearer ", "Basic " + secret, "Bearer " + secret + "x", ""})
    EXPECT_EQ(rights->find(wrong), nullptr);
}

TEST_F(RightsTest, permissions_default_to_none) {
  const Token token = read(R"([{"name": "viewer", "token": ")" + secret + "\"}]").value().tokens().at(0);
  EXPECT_TRUE(!token.invoices && token.pay_from.empty() && token.a_day.value() == 0);
  EXPECT_TRUE(read(R"([{"name": "viewer"}])").error().message.ends_with(": entry 1: field 'token' is missing"));
}

TEST_F(RightsTest, a_name_may_have_an_old_and_a_new_secret) {
  const std::string next(32, 'y');
  const auto rights = read("[" + entry("shop", secret) + "," + entry("shop", next) + "]");
  ASSERT_TRUE(rights) << rights.error().message;
  EXPECT_EQ(rights->find("Bearer " + secret)->name, "shop");
  EXPECT_EQ(rights->find("Bearer " + next)->name, "shop");
}

TEST_F(RightsTest, verifies_checked_addresses_and_refuses_ambiguous_keys) {
  const auto paying_from = [&](const std::string& account) {
    return read(R"([{"name": "shop", "token": ")" + secret + R"(", "invoices": true, "a_day": 5, "pay_from": [")" +
                account + "\"]}]");
  };
  const protocol::Uid account = protocol::Uid::genesis(3);
  const std::string address = protocol::format_address({}, account);
  EXPECT_TRUE(paying_from(address).value().tokens()[0].may_pay_from(account));
  EXPECT_THAT(paying_from("4" + address.substr(1)).error().message, HasSubstr("pay_from of 'shop'"));
  EXPECT_THAT(paying_from(R"(3"], "pay_from": ["4)").error().message, HasSubstr("repeated"));
}

TEST_F(RightsTest, a_subtree_has_its_root_and_all_descendants_and_no_other_account) {
  const Token token =
      read(R"([{"name": "shop", "token": ")" + secret + R"(", "pay_from": ["1/2/*", "3"]}])").value().tokens().at(0);
  for (const char* account : {"1/2", "1/2/0", "1/2/7/9", "3"})
    EXPECT_TRUE(token.may_pay_from(protocol::Uid::parse(account).value())) << account;
  for (const char* account : {"1", "1/20", "1/3/2", "3/0"})
    EXPECT_FALSE(token.may_pay_from(protocol::Uid::parse(account).value())) << account;
  for (const std::string pattern : {"*", "/*", "1*", "1/*/2"})
    EXPECT_FALSE(read(R"([{"name": "shop", "token": ")" + secret + R"(", "pay_from": [")" + pattern + "\"]}]"));
}

TEST_F(RightsTest, a_reload_replaces_the_tokens_and_none_is_valid_while_the_file_is_unusable) {
  const std::string next(32, 'y');
  Rights rights = read("[" + entry("shop", secret) + "]").value();
  EXPECT_FALSE(rights.reload().value());
  ASSERT_FALSE(read("[" + entry("shop", next) + "," + entry("till", "short") + "]"));
  EXPECT_THAT(rights.reload().error().message, HasSubstr("guessed"));
  EXPECT_TRUE(rights.find("Bearer " + secret) == nullptr && rights.find("Bearer " + next) == nullptr);
  ASSERT_TRUE(read("[" + entry("shop", secret) + "]"));
  EXPECT_TRUE(rights.reload().value() && rights.find("Bearer " + secret) != nullptr);
  std::filesystem::remove(directory_ / "tokens");
  EXPECT_FALSE(rights.reload() || rights.find("Bearer " + secret) != nullptr);
  ASSERT_TRUE(read("[" + entry("shop", next) + "]"));
  EXPECT_TRUE(rights.reload().value());
  EXPECT_TRUE(rights.find("Bearer " + secret) == nullptr && rights.find("Bearer " + next) != nullptr);
  ASSERT_FALSE(read("[]"));
  EXPECT_TRUE(rights.reload().value());
  EXPECT_EQ(rights.find("Bearer " + next), nullptr);
}

TEST_F(RightsTest, refuses_what_protects_nothing) {
  EXPECT_EQ(read("[" + entry("shop", secret) + "]", 0644).error().kind, ErrorKind::refused);
  EXPECT_THAT(read("[" + entry("shop", "short") + "]").error().message, HasSubstr("guessed"));
  EXPECT_THAT(read("[" + entry("a/b", secret) + "]").error().message, HasSubstr("a/b"));
  EXPECT_THAT(read("[" + entry("a", secret) + "," + entry("a", secret) + "]").error().message, HasSubstr("two tokens"));
  EXPECT_THAT(read("[]").error().message, HasSubstr("no token"));
}

// The example of the specification's own libraries.
TEST(Webhooks, are_signed_as_the_specification_has_it) {
  const auto key = parse_webhook_secret("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
  ASSERT_TRUE(key);
  EXPECT_EQ(webhook_signature({&*key, 1}, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", R"({"test": 2432232314})"),
            "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
  EXPECT_FALSE(parse_webhook_secret("whsec_short"));
}

TEST(Webhooks, carry_one_signature_per_secret) {
  const std::vector<Bytes> secrets{Bytes(32, 1), Bytes(32, 2)};
  const auto signed_with = [](std::span<const Bytes> some) { return webhook_signature(some, "id", "1", "{}"); };
  EXPECT_EQ(signed_with(secrets), signed_with({secrets.data(), 1}) + " " + signed_with({&secrets[1], 1}));
}

}  // namespace
}  // namespace zef::shop
