// The oracle for shared accounts, with a planted violation of each rule.
#include "sim/group_judge.h"

#include <gtest/gtest.h>

#include "net/rpc.h"
#include "protocol/testing/test_group.h"
#include "sim/schedule.h"

namespace zef::sim {
namespace {

using namespace protocol;

struct JudgedGroup : ::testing::Test {
  JudgedGroup() { give_to(board.group); }

  void give_to(const Group& group) {
    judge.add_group(group);
    if (judge.group_at({chain.account(), chain.sequence_number()}) != nullptr) approve_by({0, 1}, change_to(group));
    judge.executed(change_to(group));
    chain.advance(change_to(group));
  }
  [[nodiscard]] Request change_to(const Group& group) const { return chain.peek(ChangeOwner{group_key(group)}); }
  [[nodiscard]] Request payment(std::uint64_t amount) const {
    return chain.peek(protocol::testing::pay(Uid::genesis(5), amount));
  }
  [[nodiscard]] RequestKey key() const { return {chain.account(), chain.sequence_number()}; }
  void approve_by(const std::vector<std::size_t>& members, const Request& request) {
    for (const std::size_t member : members) judge.approved(board.group.keys[member], board.group, request);
  }
  void overhear(std::size_t validator, bool to_listener, const Bytes& message) {
    Bytes frame(net::request_id_bytes);
    append(frame, message);
    judge.sent(validator, {net::Address{}, validator, to_listener, frame});
  }
  void vote(std::size_t validator, const Request& request) {
    overhear(validator, false, codec::encode(Answer(Voted{fixture.vote(Value{Confirm{request}}, validator)})));
  }
  void disclose(const AskPending& query) {
    overhear(0, true, codec::encode(Query(query)));
    overhear(0, false, codec::encode(Answer(PendingOrder{board.order(payment(1))})));
  }
  // Two honest votes, which the Byzantine member can complete.
  RequestOrder possibly_certified() {
    approve_by({0, 1}, payment(1));
    vote(0, payment(1));
    vote(1, payment(1));
    return board.order(payment(1));
  }
  [[nodiscard]] std::string violated() const {
    return journal.violations().empty() ? "" : journal.violations().front().invariant;
  }

  protocol::testing::TestNetwork fixture;
  protocol::testing::Chain chain{fixture, 4};
  protocol::testing::TestGroup board{fixture, 2, 3};
  const Epoch second_epoch{first_epoch.value() + 1};
  Schedule schedule;
  Journal journal{schedule.make_process(), false};
  GroupJudge judge{fixture.genesis(), fixture.network(), journal};
};

TEST_F(JudgedGroup, sees_a_key_that_counts_twice) {
  Group repeated = board.group;
  repeated.keys[1] = repeated.keys[0];
  give_to(repeated);
  judge.approved(repeated.keys[0], repeated, payment(1));
  EXPECT_EQ(violated(), "");
  vote(0, payment(1));
  EXPECT_EQ(violated(), "S1");
}

TEST_F(JudgedGroup, sees_a_vote_with_repeated_or_foreign_approvals) {
  approve_by({0, 0}, payment(1));
  judge.approved(chain.key().public_key(), board.group, payment(1));
  vote(0, payment(1));
  EXPECT_EQ(violated(), "S2");
}

TEST_F(JudgedGroup, sees_an_execution_without_enough_approvals) {
  approve_by({0, 2}, payment(1));
  approve_by({1}, payment(2));
  judge.executed(payment(2));
  EXPECT_EQ(violated(), "S2");
}

TEST_F(JudgedGroup, sees_a_bound_that_omits_a_possibly_certified_order) {
  judge.entered(2, {key(), second_epoch, {possibly_certified()}});
  const RoundVote lock{Prepare{}, first_epoch, {Round(0), hash_of(fixture.id(), payment(1)), {}}};
  judge.entered(1, {key(), second_epoch, {}, lock, lock});
  EXPECT_EQ(violated(), "");
  judge.entered(3, {key(), second_epoch});
  EXPECT_EQ(violated(), "S3");
}

TEST_F(JudgedGroup, sees_an_order_disclosed_to_a_non_member) {
  AskPending query = board.ask(chain.account(), chain.sequence_number(), 1);
  disclose(query);
  EXPECT_EQ(violated(), "");
  query.member = 2;
  disclose(query);
  EXPECT_EQ(violated(), "S4");
}

TEST_F(JudgedGroup, sees_approvals_that_are_for_different_attempts) {
  for (const std::uint32_t member : {0U, 1U})
    judge.approved(board.group.keys[member], board.group, payment(1), Attempt{Round(member), {}, {}});
  vote(0, payment(1));
  EXPECT_EQ(violated(), "S2");
}

}  // namespace
}  // namespace zef::sim
