#include "client/owned_accounts.h"

#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client {
namespace {

using namespace testing;

class OwnedAccountsTest : public ::testing::Test {
 protected:
  void execute_on(const Proof& proof, const std::vector<std::size_t>& where) {
    for (const std::size_t i : where) static_cast<void>(net[i].answer(SubmitProof{proof}));
  }
  Uid open(std::uint64_t funding, const std::vector<std::size_t>& where = {0, 1, 2, 3}) {
    const Request request = opener.open_child(key, Amount(funding));
    execute_on(net.network.proof(request), where);
    return std::get<OpenAccount>(request.operation).new_id;
  }
  OwnedAccounts find(std::vector<PublicKey> owners, std::size_t accounts_max = 1024) {
    auto found = net.run(find_owned_accounts(*quorum, std::move(owners), accounts_max));
    EXPECT_TRUE(found) << found.error().message;
    return found.value_or(OwnedAccounts());
  }
  static std::vector<Uid> uids(const OwnedAccounts& found) {
    std::vector<Uid> result;
    for (const AccountSummary& it : found.accounts) result.push_back(it.account);
    return result;
  }
  // The key and others that own nothing.
  std::vector<PublicKey> keys(std::size_t count) const {
    std::vector<PublicKey> result(count, key.public_key());
    for (std::size_t i = 1; i < count; ++i) result[i].bytes[0] ^= static_cast<std::uint8_t>(i);
    return result;
  }

  LocalNetwork net;
  std::unique_ptr<QuorumDriver> quorum = net.driver();
  protocol::testing::Chain opener{net.network, 0};
  const crypto::SigningKey key = protocol::testing::test_key(77);
};

TEST_F(OwnedAccountsTest, finds_the_accounts_of_many_keys_with_few_queries) {
  const Uid poor = open(0);
  const Uid rich = open(500);
  std::vector<PublicKey> owners = keys(100);
  owners.push_back(net.key(3).public_key());
  owners.push_back(key.public_key());
  const OwnedAccounts found = find(owners);
  EXPECT_EQ(uids(found), (std::vector{Uid::genesis(3), rich, poor}));
  EXPECT_EQ(found.coverage, Coverage::complete);
  EXPECT_TRUE(found.truncated.empty());
  EXPECT_LE(net[0].answered(), 2 + 4 + 3U) << "epochs, 32 keys at a time, and one read per account";
}

TEST_F(OwnedAccountsTest, one_faulty_validator_neither_hides_nor_adds_an_account) {
  const Uid account = open(5);
  for (const Fault fault : {Fault::inventing, Fault::forgetful, Fault::silent, Fault::garbage, Fault::busy}) {
    net[1].set_fault(fault);
    const std::uint64_t before = net[0].answered();
    const OwnedAccounts found = find(keys(20));
    EXPECT_EQ(uids(found), std::vector{account});
    EXPECT_EQ(found.coverage, Coverage::complete);
    EXPECT_TRUE(found.truncated.empty());
    EXPECT_LT(net[0].answered() - before, 128U) << "of 20,480 invented accounts, few are read";
  }
}

TEST_F(OwnedAccountsTest, finds_an_account_that_one_validator_lacks_and_another_omits) {
  const Uid account = open(5, {0, 1, 2});
  net[1].set_fault(Fault::forgetful);
  EXPECT_EQ(uids(find(keys(1))), std::vector{account});
}

TEST_F(OwnedAccountsTest, ignores_an_account_that_only_a_lagging_validator_still_lists) {
  execute_on(opener.proof(protocol::testing::change_owner(key.public_key())), {0, 1, 2});
  const OwnedAccounts found = find({net.key(0).public_key()});
  EXPECT_TRUE(found.accounts.empty());
  EXPECT_EQ(found.coverage, Coverage::complete);
}

TEST_F(OwnedAccountsTest, unsolicited_accounts_hide_neither_a_funded_one_nor_those_of_other_keys) {
  for (int i = 0; i < 40; ++i) open(1);
  const Uid funded = open(1000);
  std::vector<PublicKey> owners = keys(31);  // pages of 32
  owners.push_back(net.key(3).public_key());
  const OwnedAccounts some = find(owners, 35);
  ASSERT_EQ(some.accounts.size(), 36U);
  EXPECT_EQ(some.accounts[0].account, Uid::genesis(3));
  EXPECT_EQ(some.accounts[1].account, funded);
  EXPECT_EQ(some.truncated, std::vector{key.public_key()});
  const OwnedAccounts all = find(owners, 41);
  EXPECT_EQ(all.accounts.size(), 42U);
  EXPECT_TRUE(all.truncated.empty());
}

TEST_F(OwnedAccountsTest, a_validator_that_refuses_the_query_counts_as_silent) {
  const Uid account = open(5);
  net[0].refuse<QueryOwned>(Malformed{});
  EXPECT_EQ(find(keys(1)).coverage, Coverage::complete);
  net[1].refuse<QueryOwned>(Malformed{});
  const OwnedAccounts found = find(keys(1));
  EXPECT_EQ(uids(found), std::vector{account});
  EXPECT_EQ(found.coverage, Coverage::partial);
}

TEST_F(OwnedAccountsTest, without_a_quorum_an_empty_result_is_not_called_complete) {
  net[0].set_fault(Fault::silent);
  net[1].set_fault(Fault::silent);
  EXPECT_EQ(find(keys(1)).coverage, Coverage::partial);
  net[2].set_fault(Fault::silent);
  net[3].set_fault(Fault::silent);
  const auto none = net.run(find_owned_accounts(*quorum, keys(1)));
  ASSERT_FALSE(none);
  EXPECT_EQ(none.error().kind, FailureKind::unavailable);
}

}  // namespace
}  // namespace zef::client
