// The chain of epochs (E1), the vote on the next one (E2), and what standings let an account enter with (E4, E5).
#include <gtest/gtest.h>

#include "protocol/ballot.h"
#include "protocol/testing/fixture.h"

namespace zef::protocol {
namespace {

using namespace testing;

struct EpochChain : ::testing::Test {
  TestNetwork net;
};

TEST_F(EpochChain, is_known_to_all_that_are_made_of_one_network) {
  const Network copy = net.network();
  net.begin_epoch({2}, FeeSchedule{.base = 7});
  EXPECT_EQ(copy.newest().epoch, Epoch(1));
  EXPECT_EQ(copy.newest().fees.base, 7U);
  EXPECT_EQ(copy.find(Epoch(0))->committee.validators(), net.genesis().validators);
  EXPECT_NE(copy.newest().committee.validators()[2].public_key, net.genesis().validators[2].public_key);
  EXPECT_EQ(copy.find(Epoch(2)), nullptr);
  net.begin_epoch();
  EXPECT_EQ(copy.newest().epoch, Epoch(2));
  EXPECT_EQ(copy.newest().newest().fees.base, 7U) << "later ones know each other, too";
}

TEST_F(EpochChain, refuses_what_does_not_follow_or_no_quorum_decided) {
  const Adoption good = net.next_epoch({1});
  const auto expect_refused = [&](const std::function<void(Adoption&)>& change) {
    Adoption bad = good;
    change(bad);
    EXPECT_FALSE(learn(net.network(), bad).has_value());
  };
  expect_refused([](Adoption& it) { it.what.next.number = Epoch(2); });
  expect_refused([](Adoption& it) { it.what.next.previous.bytes[0] ^= 1; });
  expect_refused([](Adoption& it) { it.what.next.fees.base = 1; });
  expect_refused([](Adoption& it) { it.what.round = Round(1); });
  expect_refused([](Adoption& it) { it.votes.pop_back(); });
  expect_refused([](Adoption& it) { it.votes[1] = it.votes[0]; });
  EXPECT_EQ(learn(net.network(), good), true);
  EXPECT_EQ(learn(net.network(), good), false);
  EXPECT_FALSE(learn(net.network(), net.next_epoch({1})).has_value() && net.network().newest().epoch > Epoch(2));
}

TEST_F(EpochChain, a_next_epoch_is_checked_as_a_genesis_is) {
  const NewEpoch good = net.next_epoch().what.next;
  const auto why = [&](const std::function<void(NewEpoch&)>& change) {
    NewEpoch bad = good;
    change(bad);
    const auto checked = check_next(net.network(), bad);
    return checked ? "" : checked.error();
  };
  EXPECT_EQ(why([](NewEpoch&) {}), "");
  EXPECT_NE(why([](NewEpoch& it) { it.seats[1].address.clear(); }), "");
  EXPECT_NE(why([](NewEpoch& it) { std::swap(it.seats[0], it.seats[1]); }), "") << "validators keep their places";
  EXPECT_NE(why([](NewEpoch& it) { it.seats[1].validator.name = it.seats[0].validator.name; }), "");
  EXPECT_NE(why([](NewEpoch& it) { it.seats[1].validator.reward_account = Uid({0, 3}); }), "");
  EXPECT_NE(why([](NewEpoch& it) { it.fees.base = Amount::max; }), "");
  EXPECT_NE(why([](NewEpoch& it) { it.fees.min_credit = Amount(0); }), "");
  for (const bool one_more : {false, true}) {
    NewEpoch next = good;
    if (one_more) next.seats.push_back({{"new", test_key(5).public_key(), 1, Uid::genesis(0)}, "new:7000"});
    if (!one_more) next.seats.pop_back();
    EXPECT_TRUE(check_next(net.network(), next).has_value());
  }
}

// ---- E2

struct Ballots : ::testing::Test {
  TestNetwork net;
  const NewEpoch one = net.next_epoch({0}).what.next;
  const NewEpoch other = net.next_epoch({1}).what.next;

  [[nodiscard]] Approval approved(const NewEpoch& next, std::uint32_t round) const {
    Approval approval{.what = {.round = Round(round), .next = next}, .votes = {}};
    for (const std::size_t signer : net.quorum())
      approval.votes.emplace_back(ValidatorIndex(static_cast<std::uint16_t>(signer)),
                                  net.sign(approval.what, net.validator_key(signer)));
    return approval;
  }
  [[nodiscard]] auto vote(const Ballot& ballot, const NewEpoch& next, std::uint32_t round,
                          const std::optional<Approval>& carried = std::nullopt) const {
    return approve(net.network(), ballot, {Round(round), next}, carried);
  }
};

TEST_F(Ballots, approve_one_epoch_in_a_round_and_the_same_again) {
  const auto first = vote({}, one, 0);
  ASSERT_TRUE(first.has_value()) << first.error();
  EXPECT_TRUE(vote(*first, one, 0).has_value());
  EXPECT_FALSE(vote(*first, other, 0).has_value());
  EXPECT_TRUE(vote(*first, other, 1).has_value());
  EXPECT_FALSE(vote(vote(*first, other, 1).value(), one, 0).has_value()) << "a round that is over";
}

TEST_F(Ballots, who_adopted_approves_another_epoch_only_if_a_quorum_did_later) {
  const auto adopted = adopt(net.network(), {}, approved(one, 0));
  ASSERT_TRUE(adopted.has_value()) << adopted.error();
  EXPECT_FALSE(vote(*adopted, other, 1).has_value());
  EXPECT_TRUE(vote(*adopted, one, 1).has_value());
  EXPECT_FALSE(vote(*adopted, other, 2, approved(other, 0)).has_value()) << "not later";
  EXPECT_FALSE(vote(*adopted, other, 1, approved(other, 1)).has_value()) << "not before this round";
  EXPECT_TRUE(vote(*adopted, other, 2, approved(other, 1)).has_value());
}

TEST_F(Ballots, adopt_what_a_quorum_approved_in_this_round_or_a_later_one) {
  const auto ballot = vote({}, one, 2);
  EXPECT_FALSE(adopt(net.network(), *ballot, approved(one, 1)).has_value());
  EXPECT_TRUE(adopt(net.network(), *ballot, approved(other, 2)).has_value());
  Approval few = approved(one, 2);
  few.votes.pop_back();
  EXPECT_FALSE(adopt(net.network(), *ballot, few).has_value());
}

// ---- E4, E5

struct Entering : ::testing::Test {
  TestNetwork net;
  RootCaches caches = test_caches();
  Chain alice{net, 0};
  const RequestOrder a = order(1), b = order(2);

  Entering() { net.begin_epoch(); }
  [[nodiscard]] RequestOrder order(std::uint64_t amount) const {
    return net.order(alice.peek(pay(net.uid(1), amount)), alice.key());
  }
  // Of validators 0, 1, ...: what they voted for.
  [[nodiscard]] RuleResult<VerifiedStandings> standings(const std::vector<std::vector<RequestOrder>>& pending) {
    std::vector<SignedStanding> all;
    for (std::size_t i = 0; i < pending.size(); ++i) {
      Standing standing{.account = alice.account(), .epoch = Epoch(0), .next = alice.sequence_number(), .pending = {}};
      standing.pending.assign(pending[i].begin(), pending[i].end());
      const auto signature = net.sign(standing, net.validator_key(i));
      all.push_back({standing, ValidatorIndex(static_cast<std::uint16_t>(i)), signature});
    }
    return VerifiedStandings::check(net.network(), caches, alice.account(), all);
  }
  [[nodiscard]] std::vector<RequestOrder> bound(const std::vector<std::vector<RequestOrder>>& pending) {
    const auto verified = standings(pending);
    if (!verified) return ADD_FAILURE() << describe(verified.error()), std::vector<RequestOrder>{};
    return verified->bound(net.network(), alice.sequence_number(), alice.head(), alice.key().public_key());
  }
};
using Orders = std::vector<RequestOrder>;

TEST_F(Entering, is_bound_to_what_may_be_certified_with_the_votes_of_who_is_missing) {
  EXPECT_EQ(bound({{}, {}, {}}), Orders{});
  EXPECT_EQ(bound({{a}, {}, {}}), Orders{a});
  EXPECT_EQ(bound({{a}, {b}, {}}), (Orders{a, b}));
  EXPECT_EQ(bound({{a}, {}, {}, {}}), Orders{}) << "all were heard";
  EXPECT_EQ(bound({{a}, {b}, {a}, {}}), Orders{a});
  EXPECT_EQ(bound({{a, b}, {}, {}}), (Orders{a, b}));
  EXPECT_EQ(bound({{a, b}, {a}, {}, {}}), Orders{a});
}

TEST_F(Entering, counts_only_what_the_owner_signed_for_this_place) {
  RequestOrder forged = a;
  forged.signature = b.signature;
  EXPECT_EQ(bound({{forged}, {}, {}}), Orders{});
  RequestOrder by_other = net.order(a.request, net.account_key(3));
  EXPECT_EQ(bound({{by_other}, {}, {}}), Orders{});
  Chain later = alice;
  later.next(skip());
  EXPECT_EQ(bound({{net.order(later.next(skip()), alice.key())}, {}, {}}), Orders{});
}

TEST_F(Entering, needs_a_quorum_of_the_committee_that_was_left) {
  EXPECT_FALSE(standings({{}, {}}).has_value());
  EXPECT_TRUE(standings({{}, {}, {}}).has_value());
  std::vector<SignedStanding> mixed;
  EXPECT_FALSE(VerifiedStandings::check(net.network(), caches, alice.account(), mixed).has_value());
}

// ---- certificates

TEST(EpochCertificates, count_by_the_committee_of_their_epoch) {
  TestNetwork net;
  Chain alice(net, 0);
  Request old = alice.next(pay(net.uid(1), 1));
  const Proof before = net.proof(old);
  net.begin_epoch({0, 1});
  Request fresh = alice.next(pay(net.uid(1), 2));
  fresh.epoch = Epoch(1);
  RootCaches caches = test_caches();
  const auto valid = [&](const Proof& proof) {
    VerificationBatch batch(net.network(), caches);
    const auto index = batch.add(proof);
    batch.run();
    return batch.take_proof(index).has_value();
  };
  EXPECT_TRUE(valid(before));
  EXPECT_TRUE(valid(net.proof(fresh)));
  Proof mixed = net.proof(fresh);
  mixed.certificate.votes[0].second = net.sign(mixed.certificate.value, net.validator_key(0));  // its key of before
  EXPECT_FALSE(valid(mixed));

  Proof late{
      .account = old.account, .earlier = {}, .certificate = net.certificate(value_of(old, Epoch(1))), .lock = {}};
  EXPECT_TRUE(valid(late));
  fresh.epoch = Epoch(2);
  EXPECT_FALSE(valid(
      {.account = old.account, .earlier = {}, .certificate = net.certificate(Value{Confirm{fresh}}), .lock = {}}));
}

TEST(EpochCertificates, of_a_late_lock_vouch_for_the_skip_in_its_place) {
  TestNetwork net;
  Chain alice(net, 0);
  const Request lock = alice.peek(LockInto{Uid({1, 0}), PublicKey{}});
  net.begin_epoch();
  const Proof proof{
      .account = lock.account, .earlier = {}, .certificate = net.certificate(value_of(lock, Epoch(1))), .lock = {}};
  const auto verified = net.verified(proof);
  ASSERT_EQ(verified.requests().size(), 1U);
  EXPECT_EQ(*verified.requests()[0].request, aborted_request(lock));
}

TEST(EpochFees, are_those_of_the_request_s_epoch) {
  TestNetwork net({.fees = {.base = 5}});
  net.begin_epoch({}, FeeSchedule{.base = 9});
  Chain alice(net, 0);
  Request request = alice.peek(skip());
  EXPECT_EQ(fee_of(net.network(), request), Amount(20));
  request.epoch = Epoch(1);
  EXPECT_EQ(fee_of(net.network(), request), Amount(36));
}

}  // namespace
}  // namespace zef::protocol
