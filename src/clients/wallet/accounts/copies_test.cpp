// Wallets that share their keys with another file: locks that the other file signed.
#include <gtest/gtest.h>

#include "migration/sweeper.h"
#include "protocol/effects.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

// ---- account 0 was locked into a swap by a file that is lost; the parameter is the number of votes for that lock

struct LostLocks : ::testing::TestWithParam<std::size_t> {
  LostLocks() : LostLocks(GetParam()) {}
  explicit LostLocks(std::size_t votes) {
    const auto started =
        net.run(net.account(*others, 7)
                    ->start_instance(AtomicSwap{}, {{a, SequenceNumber(0)}, {Uid::genesis(1), SequenceNumber(0)}}));
    instance = std::get<StartInstance>(started.value().request.operation).new_id;
    start = started->proof;
    RequestOrder order = net.network.order(
        protocol::testing::Chain(net.network, 0).next(LockInto{instance, delegate.public_key()}), net.key(0));
    order.proof = start;
    for (std::size_t i = 0; i < votes; ++i)
      EXPECT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{order})));
  }
  void change_epoch(const std::vector<std::size_t>& replaced) {
    ShowEpochs shown;
    shown.decisions.push_back(net.change(replaced));
    for (const std::size_t member : {0, 1, 2}) ASSERT_TRUE(net[member].answer(Query(shown)).has_value());
    net.run(others->learn_epochs());
  }
  // As a sweep does, without finishing the request that the account is bound to afterwards.
  [[nodiscard]] Certificate abort_by_validator() {
    InstanceDriver instances(*others);
    return net.run(instances.end(instance, net.network.validator_key(0), std::chrono::seconds(60)))
        .value()
        .decided.value();
  }
  void move_accounts(const std::optional<Certificate>& aborted) {
    for (const Uid& account : {Uid::genesis(7), a})
      ASSERT_TRUE(net.run(others->migrate_to_newest(account, aborted, true)));
  }
  void sweep() {
    migration::Sweeper::Options options;
    options.member = net.network.validator_key(0);
    migration::Sweeper sweeper(*others, std::move(options));
    ASSERT_TRUE(net.run(sweeper.run()).left.empty());
    net.set_away(3, true);
  }
  void expect_pays() {
    const MonotonicTime began = net.executor.now();
    const auto paid = net.run(transfer(*restored, a, to(Uid::genesis(2), 5)));
    ASSERT_TRUE(paid) << paid.error().message;
    EXPECT_LT(net.executor.now() - began, std::chrono::seconds(10));
    EXPECT_EQ(net.run(others->query_account(Uid::genesis(2)))->balance, 1'000'005);
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net;
  const Uid a = Uid::genesis(0);
  const crypto::SigningKey delegate = protocol::testing::test_key(9);
  std::unique_ptr<QuorumDriver> others = net.driver();
  Person restored{net, directory / "restored", 0, 1};
  Uid instance;
  Proof start;
};
INSTANTIATE_TEST_SUITE_P(Votes, LostLocks, ::testing::Values(1, 2, 3, 4));

TEST_P(LostLocks, end_with_a_transfer_after_the_swap_was_aborted_and_the_account_moved) {
  change_epoch({3});
  move_accounts(abort_by_validator());
  net.set_away(3, true);
  expect_pays();
}

TEST_P(LostLocks, end_with_a_sync) {
  change_epoch({3});
  move_accounts(abort_by_validator());
  const auto synced = net.run(restored->accounts().sync(a));
  ASSERT_TRUE(synced) << synced.error().message;
  EXPECT_EQ(synced->executed, GetParam() > 1 ? 1U : 0U);
  EXPECT_FALSE(net.run(others->query_account(a))->pending);
}

TEST_P(LostLocks, end_after_two_epoch_changes) {
  change_epoch({3});
  move_accounts(abort_by_validator());
  change_epoch({});
  move_accounts(std::nullopt);
  expect_pays();
}

TEST_P(LostLocks, end_when_the_swap_was_aborted_and_the_account_did_not_move) {
  change_epoch({3});
  static_cast<void>(abort_by_validator());
  expect_pays();
}

TEST_P(LostLocks, end_after_a_sweep) {
  change_epoch({3});
  sweep();
  expect_pays();
}

TEST_P(LostLocks, end_when_the_other_party_aborted_in_the_same_epoch) {
  const auto lock =
      net.run(net.account(*others, 1)->lock_into(instance, SequenceNumber(0), delegate.public_key(), start));
  InstanceDriver instances(*others);
  ASSERT_TRUE(net.run(instances.drive(instance, {{Uid::genesis(1), &delegate}}, {lock.value()}, DesiredDecision::abort,
                                      std::chrono::seconds(60))));
  expect_pays();
}

TEST_P(LostLocks, that_may_be_certified_stay_while_the_swap_is_undecided) {
  for (const bool later_epoch : {false, true}) {
    if (later_epoch) change_epoch({3});
    restored.restart();
    const auto paid = net.run(transfer(*restored, a, to(Uid::genesis(2), 5)));
    ASSERT_EQ(paid.has_value(), GetParam() == 1);
    if (paid) continue;
    EXPECT_NE(paid.error().message.find("is locked into instance 7/0"), std::string::npos) << paid.error().message;
    EXPECT_EQ(net[0].account(a)->next, SequenceNumber(0));
  }
}

struct IgnoredSwap : LostLocks {
  IgnoredSwap() : LostLocks(0) {}
};

TEST_F(IgnoredSwap, has_lapsed_without_its_committee_if_its_accounts_did_something_else) {
  for (const std::size_t account : {0, 1}) ASSERT_TRUE(net.run(net.account(*others, account)->run(Skip{})));
  change_epoch({3});
  sweep();
  net[0].intercept([](const Query& query) -> std::optional<Answer> {
    if (std::holds_alternative<QueryInstance>(query)) return Refused{Overloaded{}};
    return std::nullopt;
  });
  InstanceDriver instances(*others);
  const auto view = net.run(instances.query(instance));
  ASSERT_TRUE(view) << view.error().message;
  EXPECT_FALSE(view->decided);
}

// ---- the wallet signed the lock itself, or is a backup from after that; the parameter is as above

struct OwnLocks : LostLocks {
  OwnLocks() : LostLocks(0) {
    for (std::size_t i = GetParam(); i < 4; ++i) net[i].refuse_releases(true);
    static_cast<void>(net.run(restored->instances().accept(instance, a)));
    EXPECT_EQ(restored->accounts().view(a)->locked_into, instance);
    for (std::size_t i = 0; i < 4; ++i) net[i].refuse_releases(false);
    restored.crash();
    change_epoch({3});
    sweep();
    restored.start();
    net.run(restored.quorum().learn_epochs());
  }
};
INSTANTIATE_TEST_SUITE_P(Votes, OwnLocks, ::testing::Values(1, 2, 3));

TEST_P(OwnLocks, end_with_a_transfer_after_a_sweep) { expect_pays(); }

TEST_P(OwnLocks, are_not_listed_once_they_are_skipped) {
  expect_pays();
  ASSERT_TRUE(
      net.run(restored->instances().finish_decided()));  // as a sync does; the sweep has aborted a certified lock
  const InstanceEntry entry = restored->instances().all().value().at(0);
  EXPECT_TRUE(entry.decided || entry.locked.empty());
}

TEST_P(OwnLocks, end_with_an_abort_after_a_sweep) {
  const auto report = net.run(restored->instances().drive(instance, DesiredDecision::abort, std::chrono::seconds(60)));
  ASSERT_EQ(report.has_value(), GetParam() > 1);
  if (!report)  // the account moved without an abort, so the instance is undecided
    EXPECT_EQ(report.error().message, "account 0 is not locked into instance 7/0");
  else
    EXPECT_TRUE(report.value().finished) << report->why;
  expect_pays();
}

}  // namespace
}  // namespace zef::wallet
