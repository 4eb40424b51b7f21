// What a wallet's file keeps of shared accounts, and what its review refuses. tests/e2e/shared_accounts.py has the
// everyday use.
#include "wallet/shared/shared_accounts.h"

#include <gtest/gtest.h>

#include "client/account/groups.h"
#include "sqlite/database.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

struct SharedWallets : ::testing::Test {
  void SetUp() override {
    SharedAccounts owner(alice.wallet());
    const std::vector<Step> steps = net.run(owner.plan_sharing(shared, group)).value();
    ASSERT_EQ(steps.size(), 2U);
    for (const Step& step : steps) ASSERT_TRUE(net.run(owner.run(shared, step)));
  }
  Outcome<std::vector<DraftOrder>> propose(Person& member, std::vector<Step> steps) {
    SharedAccounts accounts(member.wallet());
    return net.run(accounts.propose(shared, std::move(steps)));
  }
  Outcome<OrderReview> review(Person& member, const DraftOrder& order) {
    SharedAccounts accounts(member.wallet());
    return net.run(accounts.review(order));
  }
  void complete(Person& member, DraftOrder order) {
    SharedAccounts accounts(member.wallet());
    ASSERT_TRUE(review(member, order));
    ASSERT_TRUE(net.run(accounts.approve(order)));
    ASSERT_TRUE(net.run(accounts.submit(order)));
  }
  // An order for the next number that no wallet would write.
  DraftOrder forged(Operation operation) {
    const AccountSummary found = net.run(bob.quorum().query_account(shared)).value();
    return {{first_epoch, shared, found.next, found.head, std::move(operation)}, group};
  }
  std::vector<Step> pay(std::uint64_t amount, std::vector<std::string> references = {}) {
    const auto order = std::get<NeedsApprovals>(
        net.run(alice->payments().pay(
                    {.from = shared, .payments = to(Uid::genesis(7), amount), .references = references}))
            .value());
    return {{.operation = order.operation, .number = order.number}};
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net{{.fees = {.base = 1}}};
  const Uid shared = Uid::genesis(0);
  Person alice{net, directory / "alice", 0, 1};
  Person bob{net, directory / "bob", 1, 1};
  Person carol{net, directory / "carol", 2, 1};
  std::vector<PublicKey> keys{alice->keys().make_key().value(), bob->keys().make_key().value(),
                              carol->keys().make_key().value()};
  Group group = make_group(keys, 2).value();
};

TEST_F(SharedWallets, never_take_an_order_with_a_reference_for_an_equal_one_without) {
  SharedAccounts accounts(alice.wallet());
  DraftOrder order = net.run(accounts.propose(shared, pay(5, {"rent"}))).value().front();
  EXPECT_TRUE(alice->accounts().unfinished(shared).value()->may_have_reference);
  EXPECT_NE(propose(alice, pay(5)).value().front().request, order.request);
  ASSERT_TRUE(net.run(SharedAccounts(bob.wallet()).approve(order)));
  EXPECT_NE(propose(bob, pay(5)).value().front().request, order.request) << "the file does not show its reference";
}

TEST_F(SharedWallets, repeat_an_order_without_a_reference_that_another_member_proposed) {
  DraftOrder order = propose(alice, pay(5)).value().front();
  ASSERT_TRUE(net.run(SharedAccounts(bob.wallet()).approve(order)));
  EXPECT_FALSE(bob.wallet().accounts().unfinished(shared).value()->may_have_reference);
  EXPECT_EQ(propose(bob, pay(5)).value().front().request, order.request);
}

TEST_F(SharedWallets, show_a_dry_run_the_group_that_other_members_have_set) {
  ASSERT_TRUE(net.run(carol->accounts().adopt(shared)));
  SharedAccounts accounts(alice.wallet());
  const std::vector<Step> steps = net.run(accounts.plan_sharing(shared, make_group(keys, 1).value())).value();
  for (const DraftOrder& order : std::vector(propose(alice, steps).value())) complete(bob, order);
  const AccountView view = net.run(SharedAccounts(carol.wallet()).peek(shared)).value();
  EXPECT_TRUE(view.held() && !view.needs_approvals());
  EXPECT_TRUE(carol->accounts().view(shared)->needs_approvals()) << "the file is unchanged";
}

TEST_F(SharedWallets, accept_only_the_groups_that_they_have_adopted_or_approved) {
  const auto is_ours = [&](Person& member) {
    return net.run(member->accounts().sync(shared)) && member->accounts().view(shared)->is_ours();
  };
  ASSERT_TRUE(net.run(carol->accounts().adopt(shared)));
  EXPECT_TRUE(is_ours(alice) && is_ours(carol));
  for (const std::uint8_t threshold : {3, 2}) {
    SharedAccounts accounts(alice.wallet());
    const auto steps = net.run(accounts.plan_sharing(shared, make_group(keys, threshold).value())).value();
    for (DraftOrder& order : std::vector(propose(alice, steps).value())) {
      if (threshold == 2) ASSERT_TRUE(net.run(SharedAccounts(carol.wallet()).approve(order)));
      complete(bob, order);
    }
    EXPECT_TRUE(is_ours(alice) && is_ours(bob));
    EXPECT_EQ(is_ours(carol), threshold == 2);
  }
}

TEST_F(SharedWallets, accept_the_group_of_a_new_account_only_with_an_order_that_they_approve) {
  DraftOrder refused = forged(Skip{});
  refused.request.previous.bytes[0] ^= 1;
  ASSERT_FALSE(net.run(SharedAccounts(carol.wallet()).approve(refused)));
  EXPECT_FALSE(carol->accounts().view(shared).value().is_ours());
  complete(bob, propose(alice, pay(5)).value().front());
  EXPECT_TRUE(bob->accounts().view(shared).value().is_ours());
}

TEST_F(SharedWallets, name_a_clock_that_was_ahead_and_replace_its_order) {
  DraftOrder early = propose(alice, pay(5)).value().front();
  early.attempt->round = Round(early.attempt->round.value() + 3600);
  early.approvals.clear();
  for (Person* member : {&alice, &bob}) ASSERT_TRUE(net.run(SharedAccounts(member->wallet()).approve(early)));
  const MonotonicTime began = net.executor.now();
  EXPECT_TRUE(net.run(SharedAccounts(bob.wallet()).submit(early)).error().message.contains("clock that was ahead"));
  EXPECT_LT(net.executor.now() - began, std::chrono::seconds(1));

  ASSERT_TRUE(write_order_file(directory / "order", early, net.network.id()));
  DraftOrder again = propose(alice, pay(5)).value().front();
  ASSERT_TRUE(write_order_file(directory / "order", again, net.network.id()));
  complete(bob, read_order_file(directory / "order", net.network.id()).value());
}

TEST_F(SharedWallets, merge_approvals_of_copies_of_a_version_1_file) {
  DraftOrder first = forged(pay(5).front().operation);
  DraftOrder second = first;
  ASSERT_TRUE(net.run(SharedAccounts(alice.wallet()).approve(first)));
  ASSERT_TRUE(net.run(SharedAccounts(bob.wallet()).approve(second)));
  ASSERT_TRUE(first.merge(second));
  EXPECT_TRUE(first.attempt);
  EXPECT_TRUE(net.run(SharedAccounts(bob.wallet()).submit(first)));
}

TEST_F(SharedWallets, remember_an_approval_after_a_crash) {
  const DraftOrder order = propose(alice, pay(5)).value().front();
  alice.restart();
  EXPECT_EQ(alice->accounts().view(shared)->approved, order.request);
  EXPECT_EQ(propose(alice, pay(6)).value().front().request.sequence_number, order.request.sequence_number);
  EXPECT_EQ(propose(alice, pay(5)).value().front().request, order.request);
  complete(bob, order);
  EXPECT_TRUE(propose(alice, pay(6)));
}

TEST_F(SharedWallets, write_the_same_order_again_at_a_later_time) {
  for (const auto& references : {std::vector<std::string>(), std::vector<std::string>{"rent"}}) {
    const Request first = propose(alice, pay(5 + references.size(), references)).value().front().request;
    net.executor.advance(std::chrono::minutes(5));
    EXPECT_EQ(propose(alice, pay(5 + references.size(), references)).value().front().request, first);
  }
}

TEST_F(SharedWallets, propose_a_reference_only_for_the_number_that_was_searched) {
  const std::vector<Step> stale = pay(5, {"rent"});
  complete(bob, propose(alice, stale).value().front());
  EXPECT_EQ(propose(alice, stale).error().kind, FailureKind::out_of_date);
}

TEST_F(SharedWallets, approve_neither_a_closing_nor_a_payment_to_an_unopened_account) {
  EXPECT_EQ(review(bob, forged(CloseAccount{})).error().kind, FailureKind::invalid);
  EXPECT_EQ(SharedAccounts(bob.wallet()).review_offline(forged(CloseAccount{})).error().kind, FailureKind::invalid);
  EXPECT_EQ(review(bob, forged(protocol::testing::pay(*Uid::parse("7/0"), 5))).error().kind, FailureKind::not_found);
}

TEST_F(SharedWallets, approve_nothing_above_the_fee_limit) {
  alice.restart({.fee_max = Amount(1)});
  EXPECT_EQ(propose(alice, pay(5)).error().kind, FailureKind::invalid);
  EXPECT_FALSE(alice->accounts().view(shared)->approved);
}

TEST_F(SharedWallets, neither_pay_nor_rotate_alone) {
  EXPECT_EQ(net.run(transfer(*alice, shared, to(Uid::genesis(7), 5))).error().kind, FailureKind::not_owner);
  EXPECT_EQ(net.run(alice->accounts().rotate(shared)).error().kind, FailureKind::invalid);
  EXPECT_FALSE(alice->accounts().view(shared)->pending);
}

TEST_F(SharedWallets, refuse_a_group_that_is_not_described_on_the_ledger) {
  const Group next = make_group(keys, 3).value();
  DraftOrder order = forged(ChangeOwner{group_key(next)});
  EXPECT_TRUE(review(bob, order).value().warnings.back().contains("single key"));
  order.new_group = next;
  EXPECT_EQ(review(bob, order).error().kind, FailureKind::invalid);
}

TEST_F(SharedWallets, refuse_forged_requests_without_adopting_the_account) {
  DraftOrder future = forged(Skip{});
  future.request.epoch = Epoch(9);
  EXPECT_EQ(review(bob, future).error().kind, FailureKind::invalid);
  DraftOrder forked = forged(Skip{});
  forked.request.previous.bytes[0] ^= 1;
  EXPECT_EQ(review(bob, forked).error().kind, FailureKind::out_of_date);
  EXPECT_EQ(review(bob, forged(pay(10'000'000).front().operation)).error().kind, FailureKind::insufficient_funds);
  DraftOrder personal = forged(Skip{});
  const ChainState own = bob->accounts().view(Uid::genesis(1))->chain;
  personal.request = {first_epoch, own.account, own.next, own.head, Skip{}};
  EXPECT_EQ(review(bob, personal).error().kind, FailureKind::not_owner);
  EXPECT_FALSE(bob->accounts().view(shared));
}

TEST_F(SharedWallets, follow_a_change_of_the_group_that_others_made) {
  ASSERT_TRUE(net.run(carol->accounts().adopt(shared)));
  const Group next = make_group(keys, 3).value();
  SharedAccounts accounts(alice.wallet());
  const auto orders = propose(alice, net.run(accounts.plan_sharing(shared, next)).value()).value();
  ASSERT_EQ(orders.size(), 2U);
  for (const DraftOrder& order : orders) complete(bob, order);
  EXPECT_EQ(propose(alice, pay(5)).value().front().group, next);
  ASSERT_TRUE(net.run(carol->accounts().sync(shared)));
  EXPECT_EQ(carol->accounts().view(shared)->group, next);
}

TEST_F(SharedWallets, keep_their_history_after_a_new_phrase) {
  complete(bob, propose(alice, pay(5)).value().front());
  ASSERT_TRUE(bob->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  alice.crash();
  bob.crash();
  bob.start();
  EXPECT_EQ(bob->accounts().history(shared).value().size(), 1U);
}

}  // namespace
}  // namespace zef::wallet
