// One owner, several copies of the key: laptop and desktop, a wallet and the backup that was restored too early.
// Whatever they do at one moment, the account goes on, and everything happens once.
#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client {
namespace {

using namespace testing;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

struct Copy {
  std::unique_ptr<QuorumDriver> quorum;
  std::unique_ptr<AccountDriver> account;
};
Copy copy_of(LocalNetwork& net, std::size_t account) {
  Copy copy;
  copy.quorum = net.driver();
  copy.account = net.account(*copy.quorum, account);
  return copy;
}

Task<> pay_later(LocalNetwork& net, Copy& copy, Duration later, Uid recipient, std::uint64_t amount,
                 std::optional<Outcome<Completed>>& done) {
  co_await sleep_for(net.executor, later);
  done = co_await copy.account->transfer(to(recipient, amount));
}

TEST(Copies, that_pay_at_one_moment_never_freeze_the_account) {
  constexpr std::size_t races = 200;
  LocalNetwork net({.accounts = races + 2});
  zef::testing::SeededRng chance(11);
  std::size_t slow = 0;  // one validator at a time
  for (std::size_t i = 0; i < net.validators.size(); ++i)
    net[i].set_delays([&, i]() -> Duration {
      if (i == slow && chance.below(4) == 0) return milliseconds(chance.below(3000));
      return microseconds(chance.below(3000));
    });
  for (std::size_t race = 0; race < races; ++race) {
    SCOPED_TRACE(race);
    slow = chance.below(net.validators.size());
    const std::size_t away = chance.below(3) == 0 ? slow : net.validators.size();
    if (away < net.validators.size()) net.set_away(away, true);
    Copy copies[2] = {copy_of(net, race), copy_of(net, race)};
    std::optional<Outcome<Completed>> done[2];
    TaskScope scope;
    for (std::size_t i = 0; i < 2; ++i)
      scope.spawn(
          pay_later(net, copies[i], microseconds(chance.below(8000)), Uid::genesis(races + i), 100 + i, done[i]));
    const MonotonicTime give_up = net.executor.now() + seconds(100);
    while ((!done[0] || !done[1]) && net.executor.now() < give_up) net.executor.advance(milliseconds(1));
    for (const auto& one : done) {
      ASSERT_TRUE(one.has_value());
      EXPECT_TRUE(one->has_value()) << one->error().message;
    }
    if (away < net.validators.size()) net.set_away(away, false);
    const auto summary = net.run(copies[0].quorum->query_account(Uid::genesis(race)));
    ASSERT_TRUE(summary.has_value());
    EXPECT_EQ(summary->next, SequenceNumber(2));
    EXPECT_EQ(summary->balance, 1'000'000 - 201 - 4);  // each transfer's tag and stamp burn a unit
    if (HasFailure()) break;
  }
}

Task<> pay_often(Copy& copy, std::size_t times, std::size_t& paid) {
  for (std::size_t i = 0; i < times; ++i) {
    const auto done = co_await copy.account->transfer(to(Uid::genesis(1), 10));
    EXPECT_TRUE(done) << done.error().message;
    ++paid;
  }
}

TEST(Copies, eight_at_a_distance_pay_equal_amounts_once_each) {
  constexpr std::size_t payments = 5;
  for (const std::uint64_t latency_ms : {1, 100}) {
    LocalNetwork net({.weights = {1, 2, 3, 4}});
    zef::testing::SeededRng chance(latency_ms);
    for (auto& validator : net.validators)
      validator->set_delays([&]() -> Duration { return microseconds(latency_ms * (500 + chance.below(1000))); });
    std::deque<Copy> copies;
    std::size_t paid = 0;
    TaskScope scope;
    for (std::size_t i = 0; i < 8; ++i) {
      copies.emplace_back(copy_of(net, 0));
      scope.spawn(pay_often(copies.back(), payments, paid));
    }
    const MonotonicTime give_up = net.executor.now() + seconds(120);
    while (paid < 8 * payments && net.executor.now() < give_up) net.executor.advance(milliseconds(1));
    ASSERT_EQ(paid, 8 * payments);
    EXPECT_EQ(net.run(copies[0].quorum->read_account(Uid::genesis(1), Fresh::operations))->balance,
              1'000'000 + 10 * paid);
  }
}

// Its votes are with two of four validators, its sender is gone, and nobody has the order.
TEST(Copies, what_another_one_began_is_finished_first) {
  LocalNetwork net;
  const Copy lost = copy_of(net, 0);
  const Request began{first_epoch, lost.account->uid(), SequenceNumber(0), lost.account->chain().head,
                      protocol::testing::pay(Uid::genesis(1), 1000)};
  for (const std::size_t i : {1, 3})
    ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(began, net.key(0))})));
  const Copy restored = copy_of(net, 0);
  const auto done = net.run(restored.account->transfer(to(Uid::genesis(2), 500)));
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(done->request.sequence_number, SequenceNumber(1));
  EXPECT_EQ(net.run(restored.quorum->query_account(Uid::genesis(1)))->balance, 1'001'000);
  EXPECT_EQ(net.run(restored.quorum->query_account(Uid::genesis(2)))->balance, 1'000'500);
}

TEST(Copies, the_same_operation_again_goes_on_with_the_one_that_was_signed) {
  LocalNetwork net;
  const Copy copy = copy_of(net, 0);
  ASSERT_TRUE(net.run(copy.account->transfer(to(Uid::genesis(1), 1))));
  // They vote, and go away before they can execute.
  for (const std::size_t i : {0, 1}) net.set_away(i, true);
  const auto tried = net.run(copy.account->transfer(to(Uid::genesis(1), 1000)));
  ASSERT_FALSE(tried);
  for (const std::size_t i : {0, 1}) net.set_away(i, false);
  const auto done = net.run(copy.account->transfer(to(Uid::genesis(1), 1000)));
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(net.run(copy.quorum->query_account(Uid::genesis(1)))->balance, 1'001'001);
}

TEST(Copies, the_same_operation_again_takes_the_next_number_if_another_one_won_that) {
  LocalNetwork net;
  const Copy killed = copy_of(net, 0);  // before it could send what it had signed
  const Copy other = copy_of(net, 0);
  Transfer transfer;
  for (Payment& payment : to(Uid::genesis(1), 1000)) transfer.payments.push_back(payment);
  const Request signed_first{first_epoch, killed.account->uid(), SequenceNumber(0), killed.account->chain().head,
                             transfer};
  killed.account->restore(net.network.order(signed_first, net.key(0)), std::nullopt, std::nullopt);
  ASSERT_TRUE(net.run(other.account->transfer(to(Uid::genesis(2), 500))));
  const auto done = net.run(killed.account->transfer(to(Uid::genesis(1), 1000)));
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(done->request.sequence_number, SequenceNumber(1));
  EXPECT_EQ(net.run(killed.quorum->query_account(Uid::genesis(1)))->balance, 1'001'000);
}

// Another copy has finished it. Who says that it did not happen makes people pay twice.
TEST(Copies, what_nobody_can_show_is_not_said_to_have_failed) {
  LocalNetwork net;
  const Copy killed = copy_of(net, 0);
  const Copy other = copy_of(net, 0);
  const auto done = net.run(other.account->transfer(to(Uid::genesis(1), 1000)));
  ASSERT_TRUE(done) << done.error().message;
  killed.account->restore(net.network.order(done->request, net.key(0)), std::nullopt, std::nullopt);
  for (auto& validator : net.validators) validator->set_fault(Fault::forgetful);
  const auto unknown = net.run(killed.account->transfer(to(Uid::genesis(1), 1000)));
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().kind, FailureKind::unavailable);
  for (auto& validator : net.validators) validator->set_fault(Fault::none);
  const auto known = net.run(killed.account->transfer(to(Uid::genesis(1), 1000)));
  ASSERT_TRUE(known) << known.error().message;
  EXPECT_EQ(known->request, done->request);
  EXPECT_EQ(net.run(killed.quorum->query_account(Uid::genesis(1)))->balance, 1'001'000);
}

}  // namespace
}  // namespace zef::client
