#include "client/quorum/order_signer.h"

#include <gtest/gtest.h>

#include <set>

#include "client/testing/local_network.h"
#include "crypto/batch_signer.h"

namespace zef::client {
namespace {

class OrderSigning : public ::testing::Test {
 protected:
  static Hash leaf(std::size_t number) { return crypto::leaf_hash(as_bytes(std::to_string(number))); }
  Task<void> sign(const crypto::SigningKey& key, std::size_t number) {
    BatchSignature signature = co_await signer.sign(key, leaf(number));
    signatures[number] = std::move(signature);
  }
  bool is_valid(const crypto::SigningKey& key, std::size_t number) {
    return verify_leaf(net.network.network().id, cache, key.public_key(), leaf(number), signatures.at(number));
  }

  testing::LocalNetwork net;
  OrderSigner signer{net.executor, net.network.network().id};
  const crypto::SigningKey one = net.key(0);
  const crypto::SigningKey copy_of_one = net.key(0);
  const crypto::SigningKey other = net.key(1);
  crypto::RootCache cache{16};
  std::map<std::size_t, BatchSignature> signatures;
  TaskScope scope;
};

TEST_F(OrderSigning, one_key_signs_once_for_its_requests_of_an_iteration) {
  scope.spawn(sign(one, 0));
  scope.spawn(sign(other, 1));
  scope.spawn(sign(copy_of_one, 2));
  net.executor.run_until_idle();
  EXPECT_TRUE(is_valid(one, 0) && is_valid(other, 1) && is_valid(one, 2));
  EXPECT_EQ(signatures[0].signature, signatures[2].signature);
  EXPECT_EQ(signatures[1].size, 1U);
  scope.spawn(sign(one, 3));
  net.executor.run_until_idle();
  EXPECT_EQ(signatures.at(3).size, 1U);
}

TEST_F(OrderSigning, a_root_has_at_most_256_requests) {
  for (std::size_t i = 0; i < 300; ++i) scope.spawn(sign(one, i));
  net.executor.run_until_idle();
  for (std::size_t i = 0; i < 300; ++i) {
    ASSERT_TRUE(is_valid(one, i));
    ASSERT_EQ(signatures[i].size, i < 256 ? 256U : 44U);
  }
}

TEST_F(OrderSigning, signs_nothing_for_a_task_that_is_gone) {
  {
    const crypto::SigningKey short_lived = net.key(0);
    TaskScope gone;
    gone.spawn(sign(short_lived, 0));
  }
  scope.spawn(sign(one, 1));
  net.executor.run_until_idle();
  EXPECT_EQ(signatures.size(), 1U);
  EXPECT_EQ(signatures.at(1).size, 1U);
}

Task<void> pay_and_count(AccountDriver& account, std::vector<Payment> payments, std::size_t& paid) {
  const auto done = co_await account.transfer(std::move(payments));
  paid += done.has_value();
}

TEST_F(OrderSigning, validators_accept_the_transfers_of_two_accounts_under_one_root) {
  const auto quorum = net.driver();
  const auto first = net.account(*quorum, 0);
  const auto second = net.account(*quorum, 1);
  ASSERT_TRUE(net.run(second->rotate(net.key(0))));
  std::size_t paid = 0;
  for (AccountDriver* account : {first.get(), second.get()})
    scope.spawn(pay_and_count(*account, testing::to(Uid::genesis(2), 5), paid));
  std::set<std::uint32_t> sizes;
  net[0].set_delays([&] {
    for (const AccountDriver* account : {first.get(), second.get()})
      if (account->pending()) sizes.insert(account->pending()->signature.size);
    return Duration::zero();
  });
  net.executor.run_while_not([&] { return scope.running() == 0; });
  EXPECT_EQ(paid, 2U);
  EXPECT_EQ(sizes, std::set<std::uint32_t>{2});
}

}  // namespace
}  // namespace zef::client
