// Rules P6 and P7: locks between epochs.
#include <gtest/gtest.h>

#include "protocol/testing/test_group.h"
#include "shard/testing/round_validators.h"

namespace zef::shard {
namespace {

using namespace testing;

struct InheritedLocks : ::testing::Test, RoundValidators {
  [[nodiscard]] std::optional<Hash> pending_at(std::size_t at) const {
    return shards[at].account(alice.account())->pending;
  }
  // An attempt to lock alice into an instance that account 1 has started.
  [[nodiscard]] TestAttempt lock_attempt(std::uint32_t round) {
    Chain bob(net, 1);
    const StartInstance start{
        instance, AtomicSwap{}, {{alice.account(), SequenceNumber(0)}, {net.uid(2), SequenceNumber(0)}}};
    TestAttempt made = attempt(request(LockInto{instance, alice.key().public_key()}, 0), round);
    made.order.order.proof = bob.proof(start);
    return made;
  }
  const Uid instance = net.uid(1).child(SequenceNumber(0));
};

TEST_F(InheritedLocks, the_next_committee_completes_a_lock_and_no_rival) {
  const Release lock = attempt(x, 0).release();
  release(0, lock);
  net.begin_epoch();
  enter_locked(3, {0, 1, 2});
  EXPECT_EQ(shards[3].bound_in(Epoch(1), {}, 9), std::vector{alice.account()});
  EXPECT_EQ(refusal_in<Contended>(prepare(3, attempt(request(skip(), 1), 0))), (Contended{Round(0), lock, {}}));
  EXPECT_EQ(refusal_in<PreviousRequestPending>(order(3, y)), PreviousRequestPending{x});
  EXPECT_TRUE(refusal_in<WrongEpoch>(release(3, lock)));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(3, attempt(x, 0), lock.certificate)));
  EXPECT_TRUE(is_final_vote(release(3, attempt(x, 0).release(Prepare{}, 1)), value_of(x, Epoch(1))));
}

TEST_F(InheritedLocks, an_unreleased_attempt_leaves_no_trace_in_standings) {
  for (std::size_t at = 0; at < 4; ++at) prepare(at, attempt(x, 7));
  net.begin_epoch();
  EXPECT_TRUE(leave(0, 0).value().standing.pending.empty());
  enter(0, {0, 1, 2});
  EXPECT_TRUE(is_round_vote<Prepare>(prepare_now(0, attempt(request(skip(), 1), 0))));
}

TEST_F(InheritedLocks, an_account_that_has_left_gets_no_round_vote) {
  net.begin_epoch();
  ASSERT_TRUE(leave(0, 0));
  EXPECT_EQ(refusal_in<WrongEpoch>(prepare(0, attempt(x, 0))), WrongEpoch{Epoch(1)});
  EXPECT_EQ(refusal_in<WrongEpoch>(release(0, attempt(x, 0).release())), WrongEpoch{Epoch(1)});
  EXPECT_TRUE(refusal_in<WrongEpoch>(prepare(1, attempt(x, 0), attempt(x, 0).certificate(Prepare{}, 1))));
}

TEST_F(InheritedLocks, the_highest_named_lock_must_be_attached) {
  const Release lower = attempt(y, 0).release();
  const Release higher = attempt(x, 1).release();
  release(0, lower);
  release(1, higher);
  net.begin_epoch();
  std::vector standings{standing_of(0).first, standing_of(1).first, standing_of(2).first};
  EXPECT_TRUE(refusal_in<InvalidCertificate>(show_locked(3, standings, {})));
  EXPECT_TRUE(refusal_in<InvalidCertificate>(show_locked(3, standings, lower)));
  EXPECT_TRUE(refusal_in<InvalidCertificate>(show_locked(3, standings, Release{higher.order, {}, higher.certificate})));
  EXPECT_TRUE(
      refusal_in<InvalidCertificate>(show_locked(3, standings, TestAttempt(net, x, net.account_key(1), 1).release())));
  std::vector stripped = standings;
  stripped[1].lock.reset();
  EXPECT_TRUE(refusal_in<InvalidSignature>(show_locked(3, stripped, lower)));
  show_locked(3, standings, higher);
  EXPECT_EQ(pending_at(3), hash_of(net.id(), x));
}

TEST_F(InheritedLocks, a_lagging_members_higher_lock_hides_no_lock) {
  release(0, attempt(x, 9).release());
  alice.advance(x);
  const Request second = request(skip(), 0);
  for (const std::size_t at : {1U, 2U, 3U}) execute(at, net.proof(x));
  release(1, attempt(second, 0).release());
  net.begin_epoch();
  show_locked(3, {standing_of(0).first, standing_of(1).first, standing_of(2).first}, attempt(second, 0).release());
  EXPECT_EQ(pending_at(3), hash_of(net.id(), second));
}

TEST_F(InheritedLocks, a_member_that_has_entered_still_names_its_lock_and_no_later_one) {
  const Release lock = attempt(x, 0).release();
  release(0, lock);
  net.begin_epoch();
  enter(0, {1, 2, 3});
  EXPECT_EQ(standing_of(0).second, lock);
  const Release later = attempt(request(skip(), 1), 0).release(Prepare{}, 1);
  release(0, later);
  EXPECT_EQ(standing_of(0).second, lock);
  net.begin_epoch();
  EXPECT_EQ(standing_of(0, 1).second, later);
  for (const std::size_t at : {1U, 2U}) enter(at, {1, 2, 3});
  enter_locked(0, {0, 1, 2}, 1);
  EXPECT_EQ(standing_of(0, 1).second, later);
  EXPECT_FALSE(standing_of(0, 0).second);
}

TEST_F(InheritedLocks, an_idle_epoch_passes_the_lock_on) {
  release(0, attempt(x, 0).release());
  net.begin_epoch();
  for (const std::size_t at : {1U, 2U, 3U}) enter_locked(at, {0, 1, 2});
  net.begin_epoch();
  enter_locked(0, {1, 2, 3}, 1);
  EXPECT_EQ(shards[0].votes_in(alice.account()), Epoch(2));
  EXPECT_EQ(pending_at(0), hash_of(net.id(), x));
}

TEST_F(InheritedLocks, an_old_certificate_executes_after_its_lock_was_replaced) {
  release(0, attempt(x, 0).release());
  net.begin_epoch();
  enter_locked(3, {0, 1, 2});
  release(3, attempt(x, 1, 5).release(Prepare{}, 1));
  EXPECT_TRUE(refusal_in<InvalidCertificate>(execute(3, certified(y, 0))));
  execute(3, certified(x, 0));
  EXPECT_EQ(shards[3].next(alice.account()), SequenceNumber(1));
}

TEST_F(InheritedLocks, an_account_that_an_inherited_lock_opens_has_a_late_window) {
  const Uid child = alice.account().child(SequenceNumber(0));
  const Request opening = request(open_account(child, alice.key().public_key(), 100), 0);
  release(0, attempt(opening, 0).release());
  net.begin_epoch();
  enter_locked(3, {0, 1, 2});
  execute(3, certified(opening, 0));
  const TestAttempt late(net, alice.child_of(opening, alice.key()).peek(skip()), alice.key(), 0);
  EXPECT_TRUE(
      is_round_vote<Prepare>(home_of(3, child).handle(verify(net, SubmitAttempt{late.order, {}}).value(), now)));
}

TEST_F(InheritedLocks, a_bound_yields_only_to_a_certificate_of_its_epoch_or_later) {
  for (const std::size_t at : {0U, 1U}) order(at, x);
  net.begin_epoch();
  for (const std::size_t at : {0U, 1U, 2U}) enter(at, {0, 1, 2});
  const auto contended = refusal_in<Contended>(prepare(2, attempt(y, 0)));
  ASSERT_TRUE(contended);
  EXPECT_EQ(contended->orders.at(0).request, x);
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(2, attempt(x, 0))));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(2, attempt(y, 1), attempt(y, 0).certificate())));
  net.begin_epoch();
  enter(2, {0, 1, 2}, 1);
  EXPECT_TRUE(refusal_in<Contended>(prepare(2, attempt(y, 1), attempt(y, 0).certificate())));
}

TEST_F(InheritedLocks, a_lock_voids_the_bound_of_its_epoch) {
  order(1, y);
  const Release lock = attempt(x, 1).release();
  release(0, lock);
  net.begin_epoch();
  enter_locked(3, {0, 1, 2});
  EXPECT_EQ(refusal_in<Contended>(prepare(3, attempt(y, 0))), (Contended{Round(0), lock, {}}));
  net.begin_epoch();
  EXPECT_TRUE(standing_of(3, 1).first.signed_standing.standing.pending.empty());
}

TEST_F(InheritedLocks, narrowing_standings_supply_their_lock) {
  order(0, y);
  release(3, attempt(x, 1).release());
  net.begin_epoch();
  enter(1, {0, 1, 2});
  ASSERT_EQ(pending_at(1), hash_of(net.id(), y));
  enter_locked(1, {0, 1, 2, 3});
  EXPECT_EQ(pending_at(1), hash_of(net.id(), x));
  EXPECT_TRUE(enter_locked(1, {0, 1, 2, 3}).records.empty());
}

TEST_F(InheritedLocks, a_release_without_its_start_is_refused) {
  Release bare = lock_attempt(0).release();
  bare.order.order.proof.reset();
  EXPECT_TRUE(refusal_in<InvalidOperation>(release(0, bare)));
}

TEST_F(InheritedLocks, a_lock_on_a_lock_into_holds_the_account_until_the_abort) {
  const Release lock = lock_attempt(1).release();
  prepare(0, attempt(x, 0));
  release(0, lock);
  net.begin_epoch();
  EXPECT_EQ(refusal_in<Contended>(shards[0].leave(alice.account(), first_epoch)), (Contended{Round(1), lock, {}}));
  const Commit aborted{first_epoch, {first_epoch, instance, Round(0), Aborted{}}, {}};
  took(0, shards[0].leave(alice.account(), first_epoch, &aborted));
  EXPECT_FALSE(standing_of(0).second->order.order.proof);
  enter_locked(3, {0, 1, 2});
  EXPECT_EQ(pending_at(3), lock.attempt().request);
}

TEST_F(InheritedLocks, a_held_account_gets_votes_in_an_ended_epoch_until_its_release) {
  const Release lock = lock_attempt(0).release();
  release(0, lock);
  net.begin_epoch();
  for (const std::size_t at : {0, 1}) took(at, shards[at].learn(Epoch(1)));
  EXPECT_TRUE(is_final_vote(release(0, lock), value_of(lock.request(), first_epoch)));
  EXPECT_EQ(refusal_in<WrongEpoch>(release(1, lock)), WrongEpoch{Epoch(1)});
  const Commit aborted{first_epoch, {first_epoch, instance, Round(0), Aborted{}}, {}};
  EXPECT_EQ(took(0, shards[0].leave(alice.account(), first_epoch, &aborted)).records.size(), 1U);
  EXPECT_EQ(refusal_in<WrongEpoch>(release(0, lock)), WrongEpoch{Epoch(1)});
}

TEST_F(InheritedLocks, the_largest_standings_fit_a_frame_with_a_lock) {
  constexpr std::size_t frame_bytes_max = 4U << 20;
  constexpr std::size_t quorum_max = 171;
  BatchSignature longest;
  longest.path.resize(longest.path.max_size_allowed);
  RequestOrder order = TestGroup(net, group_size_max, group_size_max).order(x);
  auto& payments = std::get<Transfer>(order.request.operation).payments;
  payments.front().memo.resize(64);
  while (encoded_size(order.request) <= request_bytes_max) payments.push_back(payments.front());
  Release lock{{order, {}}, {}, {}};
  lock.certificate.votes.resize(committee_size_max, {ValidatorIndex(0), longest});
  const Standing standing{Uid(std::vector<std::uint64_t>(Uid::depth_max)), {}, {}, {}, {order, order}};
  ShowLockedStandings shown{standing.account, {}, lock};
  shown.standings.resize(quorum_max, {{standing, ValidatorIndex(0), longest}, RoundVote{}});
  EXPECT_LT(codec::encode(Query(shown)).size(), frame_bytes_max - 64);
}

}  // namespace
}  // namespace zef::shard
