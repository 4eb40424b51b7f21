#include "client/tags.h"

#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client {
namespace {

using namespace testing;

struct Tags : ::testing::Test {
  Tags() { copy->tag_transfers(true); }
  [[nodiscard]] Balance received() { return net.run(first->query_account(bob))->balance - 1'000'000; }

  LocalNetwork net;
  const Uid bob = Uid::genesis(1);
  std::unique_ptr<QuorumDriver> first = net.driver({.operation_time_max = std::chrono::seconds(10), .rpc = {}});
  std::unique_ptr<QuorumDriver> second = net.driver({.operation_time_max = std::chrono::seconds(10), .rpc = {}});
  std::unique_ptr<AccountDriver> original = net.account(*first, 0);
  std::unique_ptr<AccountDriver> copy = net.account(*second, 0);
};

Task<void> pay(AccountDriver& from, Uid recipient, std::vector<Request>& done) {
  const auto paid = co_await from.transfer(to(recipient, 100));
  if (paid) done.push_back(paid->request);
}

TEST_F(Tags, keep_equal_payments_at_one_moment_apart) {
  std::vector<Request> done;
  TaskScope scope;
  for (AccountDriver* one : {original.get(), copy.get()}) scope.spawn(pay(*one, bob, done));
  while (scope.running() > 0) net.executor.advance(std::chrono::milliseconds(1));
  ASSERT_EQ(done.size(), 2U);
  EXPECT_EQ(received(), 200);
  EXPECT_NE(tag_of(done[0].operation) == nullptr, tag_of(done[1].operation) == nullptr);
  EXPECT_EQ(without_tag(done[0].operation), without_tag(done[1].operation));
}

TEST_F(Tags, do_not_make_a_repeated_unfinished_transfer_pay_twice) {
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(true);
  ASSERT_FALSE(net.run(copy->transfer(to(bob, 100))));
  const Request signed_first = copy->pending().value().request;
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(false);
  EXPECT_EQ(net.run(copy->transfer(to(bob, 100))).value().request, signed_first);
  EXPECT_EQ(received(), 100);
}

TEST_F(Tags, leave_room_for_255_payments) {
  std::vector<Payment> payments(256, to(bob, 1).front());
  const auto refused = net.run(copy->transfer(payments));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, FailureKind::invalid);
  EXPECT_FALSE(copy->pending());
  payments.pop_back();
  ASSERT_TRUE(net.run(copy->transfer(payments)));
  EXPECT_EQ(received(), 255);
}

TEST_F(Tags, are_not_confused_with_a_burn_that_the_owner_asked_for) {
  Payment burn{.recipient = Burn{}, .amount = Amount(1), .memo = {}};
  burn.memo.assign(tag_bytes, 'x');
  Transfer transfer;
  transfer.payments.push_back(burn);
  EXPECT_EQ(tag_of(transfer), nullptr);
  transfer.payments.insert(transfer.payments.begin(), Payment{Account{bob}, Amount(5), burn.memo});
  EXPECT_EQ(tag_of(transfer), nullptr);
  Operation tagged = transfer;
  ASSERT_TRUE(add_tag(tagged, net.rng));
  EXPECT_TRUE(is_signed_for(tagged, transfer));
  EXPECT_FALSE(is_signed_for(transfer, tagged));
}

}  // namespace
}  // namespace zef::client
