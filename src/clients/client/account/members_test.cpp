// Members of a shared account: drafting, approving once, submitting, finishing each other's orders, and crossing epochs.
#include <gtest/gtest.h>

#include "client/account/groups.h"
#include "client/account/order_file.h"
#include "client/tags.h"
#include "client/testing/local_network.h"
#include "migration/sweeper.h"

namespace zef::client::testing {
namespace {

using protocol::testing::test_key;

struct Members : ::testing::Test {
  [[nodiscard]] static Group group_of(std::size_t threshold) {
    return make_group({test_key(0).public_key(), test_key(1).public_key(), test_key(2).public_key()}, threshold)
        .value();
  }
  [[nodiscard]] Membership membership(std::uint64_t member) const {
    Membership made{group, {}};
    made.keys.push_back(test_key(member));
    return made;
  }
  void share(std::size_t threshold) {
    group = group_of(threshold);
    const auto owner = net.account(*quorum, 0);
    ASSERT_TRUE(net.run(owner->run(description_of(group))));
    ASSERT_TRUE(net.run(owner->run(ChangeOwner{group_key(group)})));
    ASSERT_TRUE(net.run(quorum->finish_background(std::chrono::seconds(5))));
    for (std::uint64_t i = 0; i < 3; ++i)
      members.emplace_back(*quorum, owner->chain(), std::nullopt).join(membership(i));
  }
  [[nodiscard]] Request draft(std::size_t member, std::uint64_t amount) {
    return net.run(members[member].draft(protocol::testing::pay(payee, amount))).value();
  }
  [[nodiscard]] RequestOrder approved(const Request& request) const {
    const NetworkId& id = net.network.id();
    return group_order(id, request, group,
                       {*approve(id, group, hash_of(id, request), test_key(0)),
                        *approve(id, group, hash_of(id, request), test_key(1))})
        .value();
  }
  // The same for an attempt, whose round is above all earlier ones.
  [[nodiscard]] ApprovedAttempt attempt(const Request& request) {
    DraftOrder file{.request = request, .group = group, .attempt = DraftRound{Round(++round), {{round}}}};
    for (const std::uint64_t member : {0, 1})
      file.add(std::array{approval_of(file, test_key(member), net.network.id())});
    return std::get<ApprovedAttempt>(signed_order(file, net.network.id()).value());
  }
  std::uint8_t round = 0;
  void vote(const RequestOrder& order, const std::vector<std::size_t>& validators) {
    for (const std::size_t i : validators)
      ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{order})));
  }
  void next_epoch(const std::vector<std::size_t>& replaced) {
    ShowEpochs shown;
    shown.decisions.push_back(net.change(replaced, FeeSchedule{.base = 2}));
    ASSERT_TRUE(std::holds_alternative<KnownEpochs>(*net[0].answer(Query(shown))));
    net.run(quorum->learn_epochs());
  }
  [[nodiscard]] Balance received() { return net.run(quorum->query_account(payee))->proven_balance - 1'000'000; }

  LocalNetwork net{{.fees = {.base = 1}}};
  std::unique_ptr<QuorumDriver> quorum = net.driver();
  const Uid shared = Uid::genesis(0);
  const Uid payee = Uid::genesis(7);
  Group group = group_of(2);
  std::deque<AccountDriver> members;
};

TEST_F(Members, pay_once_however_often_the_order_is_submitted) {
  share(2);
  const RequestOrder order = approved(draft(0, 5));
  EXPECT_EQ(net.run(members[1].examine(order.request)).value().has_value(), false);
  EXPECT_FALSE(net.run(members[1].submit(order)).value().acknowledged.empty());
  EXPECT_TRUE(net.run(members[2].submit(order)).value().acknowledged.empty());
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, sign_nothing_alone_below_the_threshold) {
  share(2);
  EXPECT_EQ(net.run(members[0].transfer(to(payee, 5))).error().kind, FailureKind::not_owner);
  EXPECT_FALSE(members[0].pending());
}

TEST_F(Members, pay_alone_and_with_tags_at_a_threshold_of_1) {
  share(1);
  for (AccountDriver& member : members)
    EXPECT_NE(tag_of(net.run(member.transfer(to(payee, 5))).value().request.operation), nullptr);
  EXPECT_EQ(received(), 15);
}

TEST_F(Members, learn_that_another_request_has_used_the_number) {
  share(2);
  const RequestOrder first = approved(draft(0, 5));
  const RequestOrder second = approved(draft(1, 6));
  ASSERT_TRUE(net.run(members[0].submit(first)));
  EXPECT_EQ(net.run(members[1].submit(second)).error().kind, FailureKind::out_of_date);
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, learn_of_a_change_of_owner_while_the_new_owner_has_open_votes) {
  share(2);
  const Request handover = net.run(members[0].draft(ChangeOwner{test_key(5).public_key()})).value();
  ASSERT_TRUE(net.run(members[0].submit(approved(handover))));
  ASSERT_TRUE(net.run(quorum->finish_background(std::chrono::seconds(5))));
  const Request next = next_request(quorum->network(), members[0].chain(), Skip{}).value();
  vote(net.network.order(next, test_key(5)), {0, 1, 2});
  for (int repeated = 0; repeated < 2; ++repeated) {
    const auto examined = net.run(members[1].examine(handover));
    ASSERT_TRUE(examined) << examined.error().message;
    EXPECT_TRUE(examined->has_value());
  }
  EXPECT_EQ(net.run(members[2].draft(Skip{})).error().kind, FailureKind::not_owner);
}

TEST_F(Members, finish_an_order_that_a_single_validator_has_seen) {
  share(2);
  for (std::size_t seen_by = 0; seen_by < 4; ++seen_by) {
    const RequestOrder order = approved(draft(0, 5));
    ASSERT_TRUE(net.run(quorum->finish_background(std::chrono::seconds(5))));
    vote(order, {seen_by});
    EXPECT_EQ(draft(2, 1).sequence_number.value(), order.request.sequence_number.value() + 1);
  }
  EXPECT_EQ(received(), 20);
}

TEST_F(Members, finish_a_begun_order_before_they_submit_a_rival) {
  share(2);
  const RequestOrder begun = approved(draft(0, 5));
  const RequestOrder rival = approved(draft(1, 70));
  vote(begun, {0, 1});
  EXPECT_EQ(net.run(members[2].submit(rival)).error().kind, FailureKind::out_of_date);
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, get_no_pending_order_that_does_not_fit_the_account) {
  share(2);
  vote(approved(draft(0, 5)), {0, 1});
  const AccountSummary found = net.run(quorum->query_account(shared)).value();
  const AskPending query = *ask_pending(net.network.id(), group, {shared, found.next}, test_key(2));
  const auto holders = [&](const AccountSummary& at) {
    return std::ranges::count_if(net.run(quorum->commitments(query, at)),
                                 [](const auto& it) { return !it.orders.empty(); });
  };
  EXPECT_EQ(holders(found), 2);
  AccountSummary other_head = found;
  other_head.head.bytes[0] ^= 1;
  EXPECT_EQ(holders(other_head), 0);
  AccountSummary other_owner = found;
  other_owner.owner = group_key(group_of(3));
  EXPECT_EQ(holders(other_owner), 0);
}

TEST_F(Members, submit_an_attempt_once_also_without_a_key) {
  share(2);
  const ApprovedAttempt order = attempt(draft(0, 5));
  AccountDriver keyless(*quorum, {.account = shared}, std::nullopt);
  for (AccountDriver* submitter : {&keyless, &members[2], &keyless}) EXPECT_TRUE(net.run(submitter->submit(order)));
  EXPECT_EQ(received(), 5);
}

// The dishonest member holds two approved files, and sends each to half of the validators.
TEST_F(Members, outrank_the_files_of_a_dishonest_member_with_a_later_one) {
  share(2);
  const ApprovedAttempt first = attempt(draft(0, 5));
  const ApprovedAttempt second = attempt(draft(0, 70));
  for (std::size_t i = 0; i < 4; ++i) (void)net[i].answer(SubmitAttempt{(i < 2 ? first : second).order, {}});
  const auto spoilt = net.run(members[1].submit(first));
  ASSERT_FALSE(spoilt);
  EXPECT_EQ(spoilt.error().refusal, Refusal(Contended{Round(2), {}, {}}));
  EXPECT_FALSE(members[1].pending());
  ASSERT_TRUE(net.run(members[1].submit(attempt(first.order.order.request))));
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, learn_of_a_single_lock_although_a_faulty_validator_denies_it) {
  share(2);
  const ApprovedAttempt first = attempt(draft(0, 5));
  Poll poll;
  const Release lock{first.order, first.secret, net.run(quorum->prepare({first.order, {}}, poll)).value()};
  (void)net[0].answer(SubmitRelease{lock});
  net[3].refuse<SubmitAttempt>(Contended{});
  net.executor.advance(std::chrono::seconds(1));
  const auto blocked = net.run(members[2].submit(attempt(draft(2, 900))));
  ASSERT_FALSE(blocked);
  EXPECT_EQ(std::get<Contended>(blocked.error().refusal.value()).lock, lock);
  ASSERT_TRUE(net.run(members[2].submit(attempt(lock.request()))));
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, learn_which_locked_request_needs_new_approvals) {
  share(2);
  const ApprovedAttempt first = attempt(draft(0, 5));
  const ApprovedAttempt second = attempt(draft(0, 70));
  Poll poll;
  const Release lock{first.order, first.secret, net.run(quorum->prepare({first.order, {}}, poll)).value()};
  net.executor.advance(std::chrono::seconds(1));
  for (std::size_t i = 0; i < 4; ++i)
    (void)(i < 2 ? net[i].answer(SubmitRelease{lock}) : net[i].answer(SubmitAttempt{second.order, {}}));
  const auto blocked = net.run(members[2].submit(attempt(draft(2, 900))));
  ASSERT_FALSE(blocked);
  EXPECT_EQ(std::get<Contended>(blocked.error().refusal.value()).lock, lock);
  ASSERT_TRUE(net.run(members[2].submit(attempt(lock.request()))));
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, submit_an_order_of_the_previous_epoch) {
  share(2);
  const RequestOrder order = approved(draft(0, 5));
  next_epoch({3});
  ASSERT_TRUE(net.run(members[1].submit(order)));
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, are_not_blocked_by_an_order_that_validators_refuse) {
  share(2);
  next_epoch({});
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(net.run(members[0].submit(approved(draft(0, 5)))));
  Request too_late = draft(0, 70);
  too_late.epoch = first_epoch;  // E6
  EXPECT_EQ(net.run(members[0].submit(attempt(too_late))).error().kind, FailureKind::invalid);
  ASSERT_TRUE(net.run(members[0].submit(attempt(draft(0, 5)))));
  EXPECT_EQ(received(), 15);
}

TEST_F(Members, finish_an_open_vote_in_the_next_epoch) {
  share(2);
  vote(approved(draft(0, 5)), {0, 1});
  next_epoch({1});
  EXPECT_EQ(draft(2, 1).sequence_number, SequenceNumber(3));
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, finish_an_order_that_only_a_validator_of_an_unknown_epoch_holds) {
  share(2);
  const auto outdated = net.driver();
  AccountDriver member(*outdated, members[2].chain(), std::nullopt);
  member.join(membership(2));
  ASSERT_TRUE(net.run(member.refresh()));
  next_epoch({1});
  ASSERT_EQ(net.run(quorum->migrate_to_newest(shared)), 4U);
  vote(approved(draft(0, 5)), {4});
  ASSERT_EQ(outdated->network().epoch, first_epoch);

  ASSERT_TRUE(net.run(member.finish_others()));
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, have_an_open_vote_finished_by_a_sweep) {
  share(2);
  vote(approved(draft(0, 5)), {0, 1});
  next_epoch({1});
  migration::Sweeper sweeper(*quorum, {});
  const migration::SweepReport report = net.run(sweeper.run());
  EXPECT_EQ(report.finished, 1U);
  EXPECT_TRUE(report.left.empty() && report.stuck.empty() && report.unfinished.empty());
  EXPECT_EQ(received(), 5);
}

TEST_F(Members, find_the_description_in_the_history) {
  share(2);
  EXPECT_EQ(net.run(find_owning_group(*quorum, shared, SequenceNumber(2), group_key(group))).value(), group);
  EXPECT_EQ(net.run(find_owning_group(*quorum, shared, SequenceNumber(2), group_key(group_of(3)))).value(),
            std::nullopt);
  EXPECT_EQ(net.run(find_owning_group(*quorum, shared, SequenceNumber(3), group_key(group_of(3)))).error().kind,
            FailureKind::unavailable);
}

TEST_F(Members, see_a_description_only_in_a_transfer_that_does_nothing_else) {
  Transfer transfer = description_of(group);
  EXPECT_EQ(described_by(transfer), group);
  transfer.payments.push_back(to(payee, 1000).front());
  EXPECT_EQ(described_by(transfer), std::nullopt);
}

}  // namespace
}  // namespace zef::client::testing
