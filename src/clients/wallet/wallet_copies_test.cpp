// Wallets that share their keys with another file: the mark, tagged payments, and locks that the other file signed.
#include <gtest/gtest.h>

#include "client/tags.h"
#include "migration/sweeper.h"
#include "protocol/effects.h"
#include "sqlite/database.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

struct CopyMarks : ::testing::Test {
  [[nodiscard]] std::unique_ptr<Wallet> open(const std::string& name, const WalletUse& use = {}) {
    return Wallet::open(directory / name, net.executor, net.network.network(), use).value();
  }
  [[nodiscard]] Balance balance(const Uid& account) { return net.run(alice.quorum().query_account(account))->balance; }

  zef::testing::TempDirectory directory;
  LocalNetwork net{{.fees = {.base = 1, .per_byte = 1}}};
  const Uid a = Uid::genesis(0);
  const Uid b = Uid::genesis(1);
  Person alice{net, directory / "alice", 0, 1};
};

TEST_F(CopyMarks, are_on_a_backup_and_not_on_its_original) {
  ASSERT_TRUE(alice->backup(directory / "backup"));
  alice.restart();
  EXPECT_FALSE(alice->is_copy());
  EXPECT_EQ(tag_of(net.run(alice->transfer(a, to(b, 5))).value().request.operation), nullptr);
  EXPECT_TRUE(open("backup")->is_copy());
}

TEST_F(CopyMarks, appear_on_another_inode_until_they_are_cleared) {
  alice.crash();
  std::filesystem::copy_file(directory / "alice", directory / "copied");
  std::filesystem::rename(directory / "alice", directory / "renamed");
  EXPECT_FALSE(open("renamed")->is_copy());
  EXPECT_TRUE(open("copied")->is_copy());
  EXPECT_TRUE(open("copied")->is_copy());
  ASSERT_TRUE(open("copied")->set_copy(false));
  EXPECT_FALSE(open("copied")->is_copy());
}

TEST_F(CopyMarks, appear_on_another_machine) {
  alice.crash();
  ASSERT_TRUE(
      Database::open(directory / "alice").value()->run("UPDATE copy_mark SET location = location || 'elsewhere'"));
  EXPECT_TRUE(open("alice")->is_copy());
}

TEST_F(CopyMarks, are_not_on_a_file_of_an_earlier_release_but_on_its_later_copies) {
  alice.crash();
  ASSERT_TRUE(Database::open(directory / "alice").value()->run("DROP TABLE copy_mark; PRAGMA user_version = 3"));
  EXPECT_FALSE(open("alice")->is_copy());
  std::filesystem::copy_file(directory / "alice", directory / "copied");
  EXPECT_TRUE(open("copied")->is_copy());
}

TEST_F(CopyMarks, come_with_an_imported_key) {
  ASSERT_TRUE(alice->import_key(net.key(0)));
  EXPECT_FALSE(alice->is_copy()) << "it had this key";
  ASSERT_TRUE(alice->import_key(net.key(5)));
  alice.restart();
  EXPECT_TRUE(alice->is_copy());
}

TEST_F(CopyMarks, leave_references_paying_once) {
  ASSERT_TRUE(alice->set_copy(true));
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(true);
  ASSERT_FALSE(net.run(alice->transfer_once(a, to(b, 300), "invoice")));
  const Request signed_first = alice->find_reference("invoice").value().value().request;
  EXPECT_NE(tag_of(signed_first.operation), nullptr);
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(false);
  for (const bool marked : {true, false}) {
    alice.restart();
    ASSERT_TRUE(alice->set_copy(marked));
    EXPECT_EQ(net.run(alice->transfer_once(a, to(b, 300), "invoice")).value().request, signed_first);
  }
  EXPECT_EQ(net.run(alice->transfer_once(a, to(b, 301), "invoice")).error().kind, FailureKind::invalid);
  EXPECT_EQ(balance(b), 1'000'300);
}

TEST_F(CopyMarks, leave_amount_and_fee_of_the_history_adding_up) {
  ASSERT_TRUE(alice->set_copy(true));
  ASSERT_TRUE(net.run(alice->transfer(a, to(b, 300))));
  const HistoryEntry entry = alice->history(a)->front();
  EXPECT_EQ(entry.amount, Amount(300));
  EXPECT_EQ(balance(a), 1'000'000 - 300 - static_cast<Balance>(entry.fee.value()));
}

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
    options.member = &net.network.validator_key(0);
    migration::Sweeper sweeper(*others, std::move(options));
    ASSERT_TRUE(net.run(sweeper.run()).left.empty());
    net.set_away(3, true);
  }
  void expect_pays() {
    const MonotonicTime began = net.executor.now();
    const auto paid = net.run(restored->transfer(a, to(Uid::genesis(2), 5)));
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
  const auto synced = net.run(restored->sync(a));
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
    const auto paid = net.run(restored->transfer(a, to(Uid::genesis(2), 5)));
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
    static_cast<void>(net.run(restored->accept(instance, a)));
    EXPECT_EQ(restored->account(a)->locked_into, instance);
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
  ASSERT_TRUE(net.run(restored->finish_decided()));  // as a sync does; the sweep has aborted a certified lock
  const InstanceEntry entry = restored->instances().value().at(0);
  EXPECT_TRUE(entry.decided || entry.locked.empty());
}

TEST_P(OwnLocks, end_with_an_abort_after_a_sweep) {
  const auto report = net.run(restored->drive(instance, DesiredDecision::abort, std::chrono::seconds(60)));
  ASSERT_EQ(report.has_value(), GetParam() > 1);
  if (!report)  // the account moved without an abort, so the instance is undecided
    EXPECT_EQ(report.error().message, "account 0 is not locked into instance 7/0");
  else
    EXPECT_TRUE(report.value().finished) << report->why;
  expect_pays();
}

}  // namespace
}  // namespace zef::wallet
