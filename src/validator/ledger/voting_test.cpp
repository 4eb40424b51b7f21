#include "ledger/voting.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "base/unix_time.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/external_anchor.h"
#include "ledger/identity/store_identity.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"
#include "ledger/reports.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"

namespace zef::ledger {
namespace {

struct EpochVoting : ::testing::Test {
  protocol::testing::TestNetwork net;
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{1};
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(executor);

  void SetUp() override {
    ASSERT_TRUE(executor.run_until(initialise_store(*store, rng, {net.id(), protocol::ValidatorIndex(3)}, {"w0"})));
  }
  // In round 0, by an operator who knows the epochs up to the one before `next`.
  Result<EpochVote> approve(const protocol::NewEpoch& next, const crypto::SigningKey& key) {
    const protocol::Network& newest = net.network().in(protocol::Epoch(next.number.value() - 1));
    return executor.run_until(approve_epoch({*store, key, newest}, {protocol::Round(0), next}, std::nullopt));
  }
  Result<EpochVote> approve(const protocol::NewEpoch& next) { return approve(next, net.validator_key(3)); }
};

TEST_F(EpochVoting, signs_what_the_ballot_allows) {
  const protocol::NewEpoch next = net.next_epoch({0}).what.next;
  const auto vote = approve(next);
  ASSERT_TRUE(vote.has_value()) << vote.error().message;
  EXPECT_EQ(vote->first, protocol::ValidatorIndex(3));
  EXPECT_EQ(vote->second, net.sign(protocol::Approve{protocol::Round(0), next}, net.validator_key(3)));
  EXPECT_FALSE(approve(net.next_epoch({1}).what.next).has_value());
}

TEST_F(EpochVoting, the_anchor_remembers_a_ballot_that_the_store_loses) {
  const protocol::NewEpoch next = net.next_epoch({0}).what.next;
  ASSERT_TRUE(approve(next).has_value());
  for (const store::Content& bytes : {store::Content(), encode_object(protocol::Ballot()), store::content(Bytes(3))}) {
    ASSERT_TRUE(executor.run_until(store->del(ballot_key())));
    if (bytes) ASSERT_TRUE(executor.run_until(store->put_if_absent(ballot_key(), bytes)));
    EXPECT_FALSE(approve(net.next_epoch({1}).what.next).has_value());
    EXPECT_TRUE(approve(next).has_value());
  }
}

TEST_F(EpochVoting, an_enrolment_keeps_the_ballot_of_the_internal_anchor) {
  EXPECT_FALSE(executor.run_until(read_object<protocol::Ballot>(*store, ballot_key())))
      << "as earlier releases read it";
  const protocol::NewEpoch next = net.next_epoch({0}).what.next;
  ASSERT_TRUE(approve(next).has_value());
  ASSERT_TRUE(executor.run_until(store->del(ballot_key())));
  auto anchor = store::make_memory_store(executor);
  ASSERT_TRUE(executor.run_until(enrol({executor, *store, *anchor, "s3://store"}, rng)));
  ASSERT_TRUE(executor.run_until(store->del(ballot_key())));
  store = std::make_unique<ExternalAnchor>(std::move(store), std::move(anchor));
  EXPECT_FALSE(approve(net.next_epoch({1}).what.next).has_value());
  EXPECT_TRUE(approve(next).has_value());
}

TEST_F(EpochVoting, a_repair_keeps_the_later_round_of_one_ballot_and_the_lock_of_the_other) {
  const protocol::NewEpoch next = net.next_epoch({0}).what.next;
  const protocol::Approval lock{.what = {protocol::Round(1), next}, .votes = net.next_epoch({0}).votes};
  const protocol::Ballot locked{next.number, protocol::Round(1), std::nullopt, lock};
  const protocol::Ballot later{next.number, protocol::Round(2), next, std::nullopt};
  for (const std::string& key : {ballot_key(), std::string(anchored_ballot_key)})
    ASSERT_TRUE(executor.run_until(store->del(key)));
  ASSERT_TRUE(executor.run_until(store->put_if_absent(ballot_key(), encode_checksummed(later))));
  ASSERT_TRUE(executor.run_until(store->put_if_absent(anchored_ballot_key, encode_checksummed(locked))));
  EXPECT_EQ(executor.run_until(compare_ballots(*store)).value().damage, "epochs/vote: older than anchor/ballot");

  ASSERT_TRUE(executor.run_until(copy_ballot(*store, *store)));
  EXPECT_EQ(executor.run_until(read_ballot(*store)).value(), (protocol::Ballot{next.number, later.round, next, lock}));
  const BallotComparison repaired = executor.run_until(compare_ballots(*store)).value();
  EXPECT_EQ(repaired.damage, "");
  EXPECT_FALSE(repaired.copy_lags);
}

TEST_F(EpochVoting, refuses_a_key_without_a_vote_and_the_store_of_another_validator) {
  const protocol::NewEpoch next = net.next_epoch({0}).what.next;
  const crypto::SigningKey stranger = protocol::testing::test_key(77);
  for (const crypto::SigningKey* key : {&stranger, &net.validator_key(2)}) {
    const auto vote = approve(next, *key);
    ASSERT_FALSE(vote.has_value());
    EXPECT_EQ(vote.error().kind, ErrorKind::refused);
  }
  EXPECT_TRUE(approve(net.next_epoch({1}).what.next).has_value()) << "the ballot is unchanged";
}

TEST_F(EpochVoting, refuses_an_earlier_number_and_keeps_the_votes_on_the_later_one) {
  net.begin_epoch();
  const protocol::Adoption first = net.network().epochs->decisions().front();
  const protocol::NewEpoch second = net.next_epoch({0}).what.next;
  ASSERT_TRUE(approve(second).has_value());

  const auto stale = approve(first.what.next);
  ASSERT_FALSE(stale.has_value());
  EXPECT_EQ(stale.error().kind, ErrorKind::refused);
  EXPECT_NE(stale.error().message.find("has already voted on epoch 2"), std::string::npos) << stale.error().message;

  const protocol::Network& genesis = net.network().in(protocol::first_epoch);
  protocol::Approval approval{.what = {protocol::Round(0), first.what.next}, .votes = {}};
  for (const auto& [signer, adopted] : first.votes)
    approval.votes.emplace_back(signer, net.sign(approval.what, net.validator_key(signer.value())));
  ASSERT_TRUE(check_signed(genesis, approval).has_value());
  EXPECT_FALSE(executor.run_until(adopt_epoch({*store, net.validator_key(3), genesis}, approval)).has_value());

  EXPECT_FALSE(approve(net.next_epoch({1}).what.next).has_value()) << "a second epoch 2 in round 0";
  EXPECT_TRUE(approve(second).has_value());
}

struct Consenting : EpochVoting {
  const protocol::Approve what{protocol::Round(5), net.next_epoch({0}).what.next};
  const WallTime expiry = from_unix_ms(1000), before = from_unix_ms(999);

  EpochVoter voter() { return {*store, net.validator_key(3), net.network()}; }
  Result<protocol::Consent> consent(const protocol::Approve& to) {
    return executor.run_until(give_consent(voter(), {to, to_unix_ms(expiry), false, {}, {}}, std::nullopt));
  }
  Result<void> adopt(const protocol::Approve& approved, WallTime now) {
    protocol::Approval approval{approved, {}};
    for (std::uint16_t i = 0; i < 3; ++i)
      approval.votes.emplace_back(protocol::ValidatorIndex(i), net.sign(approved, net.validator_key(i)));
    return executor.run_until(adopt_consented(voter(), approval, now));
  }
  auto withdraw() { return executor.run_until(withdraw_consent(*store, protocol::first_epoch)); }
  protocol::ValidatorReport report(WallTime now) {
    return executor.run_until(read_report(*store, protocol::first_epoch, now)).value();
  }
};

TEST_F(Consenting, covers_one_proposal_in_one_round_until_it_expires) {
  ASSERT_TRUE(consent(what));
  EXPECT_FALSE(adopt({protocol::Round(6), what.next}, before));
  EXPECT_FALSE(adopt({what.round, net.next_epoch({1}).what.next}, before));
  EXPECT_FALSE(adopt(what, expiry));
  EXPECT_EQ(report(expiry), protocol::ValidatorReport{});
  ASSERT_TRUE(adopt(what, before));
  ASSERT_TRUE(consent(what));
  EXPECT_TRUE(report(expiry).consent->adopted) << "others may still need the vote";
}

TEST_F(Consenting, a_withdrawal_survives_a_rollback_of_the_store) {
  EXPECT_EQ(withdraw().value(), std::nullopt);
  ASSERT_TRUE(consent(what));
  const Bytes old_ballot = executor.run_until(get_object(*store, ballot_key())).value()->bytes;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(withdraw().value(), what);
  EXPECT_FALSE(report(before).consent);
  EXPECT_FALSE(consent(what));
  ASSERT_TRUE(executor.run_until(store->del(ballot_key())));
  ASSERT_TRUE(executor.run_until(store->put_if_absent(ballot_key(), store::content(old_ballot))));
  EXPECT_FALSE(adopt(what, before));
  EXPECT_FALSE(report(before).lock);
}

TEST_F(Consenting, an_adoption_cannot_be_withdrawn_but_a_later_consent_can) {
  ASSERT_TRUE(consent(what));
  ASSERT_TRUE(adopt(what, before));
  EXPECT_EQ(withdraw().error().kind, ErrorKind::refused);
  const protocol::Approve other{protocol::Round(6), net.next_epoch({1}).what.next};
  EXPECT_FALSE(consent(other).value().approved) << "its lock forbids the vote";
  EXPECT_EQ(withdraw().value(), other);
  EXPECT_FALSE(adopt(other, before));
}

TEST_F(Consenting, a_round_has_one_proposal_and_an_earlier_round_none) {
  ASSERT_TRUE(consent(what));
  EXPECT_FALSE(consent({what.round, net.next_epoch({1}).what.next}));
  EXPECT_FALSE(consent({protocol::Round(4), what.next}));
  EXPECT_EQ(report(before).consent->what, what);
}

TEST_F(Consenting, damaged_objects_read_as_missing_and_are_replaced) {
  for (const char* key : {consent_key, progress_key})
    ASSERT_TRUE(executor.run_until(store->put_if_absent(key, store::content(Bytes(40, 1)))));
  EXPECT_FALSE(adopt(what, before));
  ASSERT_TRUE(consent(what));
  const auto level = [](protocol::HealerProgress& progress) { progress.level = true; };
  EXPECT_TRUE(executor.run_until(change_progress(*store, level)).value());
  EXPECT_FALSE(executor.run_until(change_progress(*store, level)).value());
  EXPECT_TRUE(report(before).consent && report(before).progress.level);
}

}  // namespace
}  // namespace zef::ledger
