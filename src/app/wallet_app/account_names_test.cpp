#include "wallet_app/account_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/address.h"
#include "wallet_app/operations.h"
#include "wallet_app/text.h"

namespace zef::wallet_app {
namespace {

class AccountArguments : public ::testing::Test {
 protected:
  const protocol::NetworkId network{{1}};
  const protocol::Payee account{protocol::Uid({3, 0, 17})};
  const protocol::Payee contact{protocol::Uid::genesis(9)};
  const std::string address = protocol::format_address(network, account);
};

TEST_F(AccountArguments, an_address_is_verified) {
  EXPECT_EQ(resolve_payee(network, address, std::nullopt).value(), account);
  EXPECT_EQ(resolve_payee(network, address, account).value(), account);
  EXPECT_FALSE(resolve_payee(protocol::NetworkId{{2}}, address, std::nullopt));
  EXPECT_FALSE(resolve_payee(network, "3/0/17-", std::nullopt));
}

TEST_F(AccountArguments, a_typing_error_reaches_no_account_even_if_a_contact_has_that_name) {
  std::vector<std::string> slips;
  for (std::size_t at = 0; at < address.size(); ++at) {
    for (const char other : std::string_view("0123456789abcdefghjkmnpqrstvwxyz/-"))
      slips.push_back(std::string(address).replace(at, 1, 1, other));
    slips.push_back(std::string(address).erase(at, 1));
    std::string& swapped = slips.emplace_back(address);
    if (at > 0) std::swap(swapped[at - 1], swapped[at]);
  }
  std::erase(slips, address);
  for (const std::string& slip : slips) {
    EXPECT_EQ(resolve_payee(network, slip, std::nullopt).value_or(std::nullopt), std::nullopt) << slip;
    EXPECT_FALSE(resolve_payee(network, slip, contact)) << slip;
  }
  EXPECT_THAT(resolve_payee(network, address, contact).error().message, ::testing::HasSubstr("rename"));
}

TEST_F(AccountArguments, no_name_hides_a_deposit_address_or_its_typing_error) {
  const protocol::Payee customer{account.account, 42};
  const std::string deposit = protocol::format_address(network, customer);
  EXPECT_EQ(resolve_payee(network, deposit, std::nullopt).value(), customer);
  EXPECT_FALSE(resolve_payee(network, deposit, account));
  for (std::size_t at = 0; at < deposit.size(); ++at)
    EXPECT_FALSE(resolve_payee(network, std::string(deposit).erase(at, 1), contact)) << at;
  EXPECT_THAT(parse_recipient("3/0/17.42").error().message, ::testing::HasSubstr("check characters"));
}

TEST_F(AccountArguments, names_that_only_have_the_form_of_an_address_work) {
  for (const char* name : {"2024-rent", "7-eleven", "bob", "key"}) {
    EXPECT_FALSE(resembles_address(network, name)) << name;
    EXPECT_EQ(resolve_payee(network, name, contact).value(), contact) << name;
  }
  EXPECT_EQ(resolve_payee(network, "bob", std::nullopt).value(), std::nullopt);
}

TEST_F(AccountArguments, json_gains_addresses_beside_the_uids) {
  const codec::Json json = with_addresses(network, {{"account", "9"}, {"new_account", "3/0/17"}});
  EXPECT_EQ(json["account"], "9");
  EXPECT_EQ(json["address"], protocol::format_address(network, contact));
  EXPECT_EQ(json["new_address"], address);
  EXPECT_FALSE(with_addresses(network, {{"account", "9"}}).contains("new_address"));
}

TEST_F(AccountArguments, a_key_is_told_from_a_contact_named_key) {
  const std::string key = "key:" + crypto::SigningKey::generate().public_key().hex();
  EXPECT_FALSE(pays_key({"key:500"}));
  EXPECT_FALSE(pays_key({"key:500", "3:7"}));
  EXPECT_FALSE(pays_key({"key", "500"}));
  using Words = std::vector<std::string>;
  for (const Words& words : {Words{key, "1,500"}, Words{key + ":1500"}}) {
    ASSERT_TRUE(pays_key(words));
    EXPECT_EQ(parse_key_payment(words, {}).value().payments.at(0).amount, protocol::Amount(1500));
  }
  EXPECT_TRUE(parse_key_payment({key, "everything"}, {}).value().everything);
  for (const Words& words : {Words{key}, Words{"3:7", key + ":5"}, Words{key + ":5", "3:7"}, Words{"key:", "5"},
                             Words{key.substr(0, 60), "5"}, Words{"key:" + std::string(64, '0'), "5"}}) {
    ASSERT_TRUE(pays_key(words));
    EXPECT_EQ(parse_key_payment(words, {}).error().kind, ErrorKind::invalid_input);
  }
}

}  // namespace
}  // namespace zef::wallet_app
