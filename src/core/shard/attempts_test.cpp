// Rules P2 to P5, P8 and P9 within one epoch. After each step, the fixture compares a replay and a checkpoint.
#include <gtest/gtest.h>

#include "protocol/group.h"
#include "protocol/refusal_prefixes.h"
#include "shard/row_values.h"
#include "shard/testing/round_validators.h"

namespace zef::shard {
namespace {

using namespace testing;
using namespace std::chrono_literals;

struct RoundsTest : ::testing::Test, RoundValidators {};

TEST_F(RoundsTest, round_0_takes_a_prepare_vote_and_a_final_vote) {
  const TestAttempt first = attempt(x, 0);
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(0, first)));
  EXPECT_EQ(shards[0].account(alice.account())->pending, std::nullopt);
  EXPECT_TRUE(is_final_vote(release(0, first.release()), value_of(x)));
  EXPECT_EQ(shards[0].account(alice.account())->pending, hash_of(net.id(), x));
  execute(0, net.proof(x));
  EXPECT_EQ(logs[0].size(), 3);
  alice.advance(x);
  EXPECT_TRUE(is_round_vote<Prepare>(prepare_now(0, attempt(request(skip(), 0), 0))));
}

TEST_F(RoundsTest, a_later_round_takes_an_accept_vote_before_the_final_one) {
  const TestAttempt late = attempt(x, 1);
  EXPECT_TRUE(is_round_vote<Accept>(release(0, late.release())));
  const ShardOutput last = release(0, late.release(Accept{}));
  EXPECT_TRUE(is_final_vote(last, value_of(x)));
  EXPECT_TRUE(last.records.empty());
}

TEST_F(RoundsTest, repeats_get_the_same_votes_without_records) {
  const TestAttempt first = attempt(x, 0);
  prepare(0, first);
  EXPECT_TRUE(is_round_vote<Prepare>(prepare_now(0, first)));
  release(0, first.release());
  EXPECT_TRUE(is_final_vote(release(0, first.release()), value_of(x)));
  EXPECT_EQ(logs[0].size(), 2);
}

TEST_F(RoundsTest, one_attempt_is_prepared_in_each_round) {
  prepare(0, attempt(x, 1));
  shards[0] = make_copy(0);
  EXPECT_EQ(refusal_in<Contended>(prepare(0, attempt(y, 1))), (Contended{Round(1), {}, {}}));
  EXPECT_TRUE(refusal_in<Contended>(prepare(0, attempt(x, 1, 7))));  // a copy's equal request
  EXPECT_TRUE(refusal_in<Contended>(prepare(0, attempt(y, 0))));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(0, attempt(y, 2))));
}

TEST_F(RoundsTest, a_lock_yields_only_to_a_certificate_of_its_rank_or_above) {
  const Release lock = attempt(x, 2).release();
  release(0, lock);
  EXPECT_EQ(refusal_in<Contended>(prepare(0, attempt(y, 5))), (Contended{Round(2), lock, {}}));
  EXPECT_TRUE(refusal_in<Contended>(prepare(0, attempt(x, 5))));
  EXPECT_TRUE(refusal_in<Contended>(prepare(0, attempt(y, 5), attempt(y, 1).certificate())));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(0, attempt(x, 5), lock.certificate)));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(0, attempt(y, 6), attempt(y, 3).certificate())));
  EXPECT_EQ(shards[0].account(alice.account())->pending, hash_of(net.id(), x));  // `carried` is not stored
}

TEST_F(RoundsTest, an_overtaken_prepare_certificate_earns_no_vote) {
  prepare(0, attempt(y, 2));
  EXPECT_EQ(refusal_in<Contended>(release(0, attempt(x, 0).release())), (Contended{Round(2), {}, {}}));
  EXPECT_TRUE(refusal_in<Contended>(release(0, attempt(x, 1).release())));
  EXPECT_TRUE(is_final_vote(release(0, attempt(x, 1).release(Accept{})), value_of(x)));
  EXPECT_EQ(refusal_in<Contended>(prepare(0, attempt(y, 3)))->round, Round(2));
}

TEST_F(RoundsTest, a_rounds_certificate_replaces_the_attempt_prepared_in_it) {
  const TestAttempt loser = attempt(y, 0);
  prepare(0, loser);
  EXPECT_TRUE(is_final_vote(release(0, attempt(x, 0).release()), value_of(x)));
  EXPECT_TRUE(refusal_in<Contended>(prepare(0, loser)));
}

TEST_F(RoundsTest, a_fast_vote_yields_only_to_a_certificate) {
  order(0, x);
  const Contended contended{Round(0), {}, {net.order(x, alice.key())}};
  EXPECT_EQ(refusal_in<Contended>(prepare(0, attempt(x, 0))), contended);
  EXPECT_EQ(refusal_in<Contended>(prepare(0, attempt(y, 1))), contended);
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(0, attempt(x, 1))));
  EXPECT_TRUE(is_final_vote(order(0, x), value_of(x)));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(0, attempt(y, 2), attempt(y, 0).certificate())));
  release(0, attempt(y, 2).release());
  EXPECT_EQ(refusal_in<PreviousRequestPending>(order(0, x)), PreviousRequestPending{y});
}

TEST_F(RoundsTest, a_fast_order_gets_no_vote_after_an_attempt) {
  prepare(0, attempt(x, 0));
  for (const Request& request : {x, y}) {
    const auto refusal = refusal_in<Unavailable>(order(0, request));
    ASSERT_TRUE(refusal);
    EXPECT_TRUE(refusal->why.starts_with(permanent_refusal_prefix));
  }
}

TEST_F(RoundsTest, a_certificate_of_this_epoch_replaces_the_check_of_funds) {
  const Request dear = request(pay(net.uid(1), 5'000'000), 0);
  EXPECT_TRUE(refusal_in<InsufficientFunds>(prepare(0, attempt(dear, 1))));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare(0, attempt(dear, 1), attempt(dear, 0).certificate())));
  EXPECT_TRUE(is_final_vote(release(1, attempt(dear, 0).release()), value_of(dear)));
}

TEST_F(RoundsTest, only_the_owner_at_the_next_number_gets_round_votes) {
  const TestAttempt foreign(net, x, net.account_key(1), 0);
  EXPECT_TRUE(refusal_in<InvalidOwner>(prepare(0, foreign)));
  EXPECT_TRUE(refusal_in<InvalidOwner>(release(0, foreign.release())));
  execute(0, net.proof(y));
  EXPECT_TRUE(refusal_in<UnexpectedSequenceNumber>(prepare(0, attempt(x, 0))));
  EXPECT_TRUE(refusal_in<UnexpectedSequenceNumber>(release(0, attempt(x, 0).release())));
}

TEST_F(RoundsTest, no_round_exceeds_the_unix_time) {
  EXPECT_TRUE(refusal_in<Overloaded>(prepare_now(0, attempt(x, UINT32_MAX))));
  EXPECT_EQ(refusal_in<Overloaded>(prepare_now(0, attempt(x, 1'800'000'002))), Overloaded{2000});
  EXPECT_TRUE(is_round_vote<Prepare>(prepare_now(0, attempt(x, 0))));
  EXPECT_TRUE(is_round_vote<Prepare>(prepare_now(1, attempt(x, 1'800'000'000))));
}

TEST_F(RoundsTest, a_flood_gets_67_rounds_in_a_minute_across_restarts) {
  std::uint32_t round = 0;
  for (const WallTime end = now + 1min; now < end; now += 50ms) {
    const ShardOutput outcome = shards[0].handle(verify(net, SubmitAttempt{attempt(x, round).order, {}}).value(), now);
    if (outcome.records.empty()) continue;
    took(0, outcome);
    shards[0] = make_copy(0);
    ++round;
  }
  EXPECT_EQ(round, 67);
  EXPECT_EQ(refusal_in<Overloaded>(prepare_now(0, attempt(x, round))), Overloaded{60'700 - 60'000});
  EXPECT_TRUE(is_round_vote<Accept>(release(0, attempt(y, 100).release())));  // a certificate never waits
}

TEST_F(RoundsTest, rivals_wait_less_than_a_second_for_each_of_64_rounds) {
  for (std::uint32_t round = 0; round <= 64; ++round, now += 800ms)
    ASSERT_TRUE(is_round_vote<Prepare>(prepare_now(0, attempt(round % 2 == 0 ? x : y, round)))) << round;
  EXPECT_EQ(refusal_in<Overloaded>(prepare_now(0, attempt(x, 65))), Overloaded{800});
}

TEST_F(RoundsTest, a_clock_that_was_set_back_delays_no_round) {
  prepare(0, attempt(x, 0));
  now -= 24h;
  EXPECT_TRUE(is_round_vote<Prepare>(prepare_now(0, attempt(x, 1))));
  EXPECT_EQ(refusal_in<Overloaded>(prepare_now(0, attempt(x, 2))), Overloaded{200});
}

TEST_F(RoundsTest, a_replaced_final_vote_is_no_lost_vote) {
  const auto may_have_voted = [&](const Request& it) {
    return shards[0].may_have_voted(it.account, it.sequence_number, hash_of(net.id(), it));
  };
  prepare(0, attempt(x, 0));
  EXPECT_FALSE(may_have_voted(x));
  release(0, attempt(x, 0).release());
  release(0, attempt(y, 1).release());
  EXPECT_TRUE(may_have_voted(x));
}

TEST_F(RoundsTest, a_vote_in_a_round_that_was_never_entered_is_a_lost_vote) {
  EXPECT_FALSE(shards[0].may_have_voted(x, attempt(x, 0).certificate().vote));
  prepare(0, attempt(y, 1));
  EXPECT_TRUE(shards[0].may_have_voted(x, attempt(x, 0).certificate().vote));
  EXPECT_FALSE(shards[0].may_have_voted(x, attempt(x, 2).certificate().vote));
}

TEST_F(RoundsTest, only_the_owner_is_shown_the_lock) {
  const auto ask = [&](const crypto::SigningKey& key) {
    return shards[0].pending_order(ask_pending(net.id(), {alice.account(), SequenceNumber(0)}, key), caches.clients);
  };
  prepare(0, attempt(x, 0));
  EXPECT_TRUE(std::holds_alternative<Refused>(ask(alice.key())));
  release(0, attempt(x, 0).release());
  EXPECT_EQ(std::get<PendingLock>(ask(alice.key())).lock, attempt(x, 0).release());
  EXPECT_TRUE(std::holds_alternative<Refused>(ask(net.account_key(1))));
}

TEST_F(RoundsTest, a_row_keeps_the_rounds) {
  prepare(0, attempt(x, 0));
  const auto row = [&] {
    const std::vector<Row> rows = shards[0].account_rows();
    return *std::ranges::find(rows, row_key({RowKind::account, &alice.account()}), &Row::key);
  };
  EXPECT_FALSE(RowSummary::of(row().value).is_bound());
  release(0, attempt(y, 3).release());
  EXPECT_TRUE(RowSummary::of(row().value).is_bound());
  const auto account = decode_account(net.network(), alice.account(), row().value);
  ASSERT_TRUE(account && account->rounds);
  EXPECT_EQ(account->rounds->entered, 2);
  EXPECT_EQ(contention_at(*account), (Contended{Round(3), attempt(y, 3).release(), {}}));
  EXPECT_EQ(row_of(*account), row());
  EXPECT_EQ(account_in(row().key, row().value)->head, alice.head());
}

TEST_F(RoundsTest, replay_refuses_records_that_the_rules_exclude) {
  release(0, attempt(x, 2).release());
  EXPECT_FALSE(shards[0].replay(AttemptPrepared{alice.account(), attempt(y, 2).order.attempt}));
  EXPECT_FALSE(shards[0].replay(AttemptPrepared{net.uid(99), attempt(y, 3).order.attempt}));
  EXPECT_FALSE(shards[0].replay(LockTaken{attempt(y, 1).release()}));
  EXPECT_FALSE(shards[0].replay(OrderVoted{y, {}}));
  EXPECT_FALSE(shards[0].replay(LockInherited{{alice.account(), first_epoch, {}}, attempt(y, 3).release()}));
}

}  // namespace
}  // namespace zef::shard
