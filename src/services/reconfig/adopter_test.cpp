// Four validators with real ballots and adopters. The test plays their operators and their workers' report keepers.
#include "reconfig/adopter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/unix_time.h"
#include "client/testing/local_network.h"
#include "ledger/identity/store_identity.h"
#include "ledger/reports.h"
#include "ledger/voting.h"
#include "reconfig/duties.h"
#include "store/memory_store.h"

namespace zef::reconfig {
namespace {

using namespace protocol;
using ::testing::HasSubstr;
using Step = migration::Healer::Step;

class Adopters : public ::testing::Test {
 protected:
  struct Member {
    std::unique_ptr<store::ObjectStore> store;
    std::unique_ptr<client::QuorumDriver> quorum;
    std::unique_ptr<Adopter> adopter;
    ValidatorReport report;
    std::uint64_t prompts = 0, queries = 0, executed = 0;
    bool can_sign = true;
  };

  Adopters() {
    for (std::size_t i = 0; i < members.size(); ++i) {
      Member& member = members[i];
      member.store = store::make_memory_store(net.executor);
      const ValidatorIndex seat(static_cast<std::uint16_t>(i));
      EXPECT_TRUE(net.run(ledger::initialise_store(*member.store, net.rng, {first.id, seat}, {"w0"})));
      member.quorum = net.driver();
      member.adopter = std::make_unique<Adopter>(Adopter::Parts{
          *member.quorum, *net.transport, member.quorum->validator(i), std::bind_front(&Adopters::adopt_as, this, i)});
      net[i].intercept([this, i](const Query& query) -> std::optional<Answer> {
        if (std::holds_alternative<QueryTotals>(query)) return Totals{.executed = members[i].executed};
        const auto* asked = std::get_if<QueryReport>(&query);
        if (asked == nullptr) return std::nullopt;
        if (!members[i].can_sign) return Refused{Unavailable{"the signer is down"}};
        ++members[i].queries;
        members[i].prompts += asked->fresh ? 1 : 0;
        const ValidatorReport report = knows_epoch(i) ? ValidatorReport{Epoch(1), {}, {}, {}} : members[i].report;
        return SignedReport{report, net.network.sign(report, net.network.validator_key(i)), members[i].prompts};
      });
    }
  }

  bool knows_epoch(std::size_t i) {
    return !std::get<KnownEpochs>(net[i].answer(AskEpochs{Epoch(1)}).value()).decisions.empty();
  }
  ledger::EpochVoter voter(std::size_t i) { return {*members[i].store, net.network.validator_key(i), first}; }
  Task<> publish(std::size_t i) {
    members[i].report = (co_await ledger::read_report(*members[i].store, first_epoch, net.executor.wall_now())).value();
  }
  Task<Result<void>> adopt_as(std::size_t i, Approval approval) {
    const auto adopted = co_await ledger::adopt_consented(voter(i), std::move(approval), net.executor.wall_now());
    co_await publish(i);
    co_return adopted;
  }

  Approve fees_in(std::uint32_t round, std::uint64_t base) {
    std::vector<std::string> addresses;
    for (std::size_t i = 0; i < members.size(); ++i) addresses.push_back(net::to_string(net[i].address()));
    Approve what{Round(round), same_again(first, addresses)};
    what.next.fees.base = base;
    return what;
  }
  std::vector<OpenProposal> listed() {
    client::Reports reports;
    for (const Member& member : members) reports.emplace_back(member.report);
    return open_proposals(first, reports);
  }
  // As `zef epoch approve` does.
  void consent(std::initializer_list<std::size_t> seats, const Approve& what) {
    for (const std::size_t i : seats) {
      const auto known = find_proposal(listed(), id_of(what));
      const Consent terms{what, to_unix_ms(net.executor.wall_now() + consent_lasts), false, {}, {}};
      ASSERT_TRUE(net.run(ledger::give_consent(voter(i), terms, known ? known->votes.carried : std::nullopt)));
      net.run(publish(i));
    }
  }
  void step(std::initializer_list<std::size_t> seats) {
    for (const std::size_t i : seats) last_step = net.run(members[i].adopter->step(migration::Reach::all));
  }
  bool has_adopted(std::size_t i) {
    const auto stored = net.run(ledger::read_consent(*members[i].store)).value();
    return stored && stored->consent.adopted;
  }
  NewEpoch decided_at(std::size_t i) {
    return std::get<KnownEpochs>(net[i].answer(AskEpochs{Epoch(1)}).value()).decisions.at(0).what.next;
  }

  client::testing::LocalNetwork net;
  const Network first{net.network.genesis()};
  std::array<Member, 4> members;
  Step last_step = Step::done;
};

TEST_F(Adopters, a_quorum_of_consents_decides_and_announces_the_epoch) {
  const Approve what = fees_in(5, 7);
  consent({0, 1}, what);
  step({0, 1, 2, 3});
  EXPECT_FALSE(has_adopted(0));
  EXPECT_THAT(members[0].adopter->awaited(), HasSubstr("more approvals"));
  consent({2}, what);
  step({3, 0, 1});
  EXPECT_FALSE(knows_epoch(0));
  step({2});
  for (std::size_t i = 0; i < members.size(); ++i) EXPECT_EQ(decided_at(i), what.next);
  EXPECT_FALSE(has_adopted(3)) << "its operator has not consented";
  step({0, 1});
  for (const Member& member : members) EXPECT_FALSE(member.adopter->is_following());
}

TEST_F(Adopters, reports_a_refusal_of_its_own_vote_until_the_vote_succeeds) {
  const Approve what = fees_in(5, 7);
  consent({0, 1, 2}, what);
  ASSERT_TRUE(net.run(members[0].store->del(ledger::consent_key)));
  step({0});
  EXPECT_TRUE(members[0].adopter->vote_fails());
  consent({0}, what);
  step({0});
  EXPECT_TRUE(has_adopted(0));
  EXPECT_FALSE(members[0].adopter->vote_fails());
}

TEST_F(Adopters, without_a_consent_no_other_member_is_queried) {
  consent({1, 2, 3}, fees_in(5, 7));
  step({0});
  EXPECT_EQ(members[1].queries + members[2].queries + members[3].queries, 0U);
  EXPECT_FALSE(members[0].adopter->is_following());
}

TEST_F(Adopters, only_a_prompt_shortens_the_pauses_or_wakes_hosted_validators) {
  Approve what = fees_in(5, 7);
  what.next.seats[3].address = "https://delta.example";
  consent({0}, what);
  step({0});
  EXPECT_EQ(last_step, Step::advanced);
  step({0});
  EXPECT_EQ(last_step, Step::waiting);
  const std::uint64_t before = members[1].queries;
  EXPECT_EQ(net.run(members[0].adopter->step(migration::Reach::unhosted)), Step::waiting);
  EXPECT_EQ(members[1].queries, before);
  ++members[0].prompts;
  EXPECT_EQ(net.run(members[0].adopter->step(migration::Reach::unhosted)), Step::advanced);
  EXPECT_EQ(members[1].queries, before + 1);
}

TEST_F(Adopters, nothing_is_adopted_after_a_withdrawal_even_on_a_stale_report) {
  consent({0, 1, 2}, fees_in(5, 7));
  ASSERT_TRUE(net.run(ledger::withdraw_consent(*members[2].store, first_epoch)));
  step({2, 0, 1, 2, 0});
  EXPECT_FALSE(has_adopted(2));
  EXPECT_FALSE(has_adopted(0)) << "it would be locked on a proposal that lacks a quorum";
  EXPECT_FALSE(knows_epoch(0));
}

TEST_F(Adopters, nothing_is_adopted_after_the_expiry) {
  consent({0, 1, 2}, fees_in(5, 7));
  net.executor.advance(consent_lasts);
  step({0, 1, 2});
  for (std::size_t i = 0; i < members.size(); ++i) {
    EXPECT_FALSE(has_adopted(i));
    EXPECT_FALSE(members[i].adopter->is_following());
  }
}

TEST_F(Adopters, a_proposal_that_one_member_has_locked_can_be_replaced) {
  consent({0, 1, 2}, fees_in(5, 7));
  step({0});
  ASSERT_TRUE(has_adopted(0));
  const Approve later = fees_in(6, 9);
  consent({0, 1, 2, 3}, later);
  EXPECT_FALSE(members[0].report.consent->approved);
  ASSERT_EQ(listed().size(), 2U);
  EXPECT_THAT(listed()[1].locks, ::testing::ElementsAre(ValidatorIndex(0)));
  step({0, 1, 2});
  EXPECT_EQ(decided_at(3), later.next);
}

TEST_F(Adopters, a_later_lock_is_carried_to_a_member_with_an_earlier_one) {
  consent({0, 1, 2}, fees_in(5, 7));
  step({0});
  consent({1, 2, 3}, fees_in(6, 9));
  step({1});
  net.set_away(3, true);
  consent({1, 2, 0}, fees_in(7, 9));
  EXPECT_TRUE(members[0].report.consent->approved);
  EXPECT_FALSE(members[2].report.lock) << "it needed no lock to approve";
  step({0, 1, 2});
  EXPECT_EQ(decided_at(0).fees.base, 9U);
}

TEST_F(Adopters, waits_for_a_quorum_of_the_new_committee) {
  Approve what = fees_in(5, 7);
  what.next.seats[2].address = what.next.seats[3].address = "127.0.0.1:1";
  consent({0, 1, 2}, what);
  step({0});
  EXPECT_FALSE(has_adopted(0));
  EXPECT_THAT(members[0].adopter->awaited(), HasSubstr("at 127.0.0.1:1, which does not respond"));
}

TEST_F(Adopters, contacts_a_new_key_only_after_the_approval_and_waits_until_it_is_level) {
  const Approve what{Round(5), net.change({3}).what.next};
  const crypto::SigningKey* signs = &net.network.validator_key(3, Epoch(1));
  ValidatorReport report;
  std::uint64_t executed = members[0].executed = 5000;
  net[4].intercept([&](const Query& query) -> std::optional<Answer> {
    if (std::holds_alternative<QueryTotals>(query)) return Totals{.executed = executed};
    if (!std::holds_alternative<QueryReport>(query)) return std::nullopt;
    EXPECT_TRUE(std::get<QueryReport>(query).fresh) << "nothing else makes a newcomer catch up again";
    return SignedReport{report, net.network.sign(report, *signs), 0};
  });
  consent({0, 1}, what);
  step({0, 1});
  EXPECT_EQ(net[4].answered(), 0U);
  consent({2}, what);
  step({0});
  EXPECT_THAT(members[0].adopter->awaited(), HasSubstr("to catch up"));
  report.progress.level = true;
  const crypto::SigningKey* const new_key = std::exchange(signs, &net.network.validator_key(3));
  step({0});
  EXPECT_FALSE(has_adopted(0)) << "the old key cannot vouch for the new one";
  signs = new_key;
  executed = 3000;
  step({0});
  EXPECT_FALSE(has_adopted(0)) << "it was level long ago";
  executed = 5000;
  members[0].executed = 9000;  // under load, it always trails
  step({0, 1, 2});
  EXPECT_EQ(decided_at(4), what.next);
}

TEST(AwaitsSweep, unless_swept_or_waived) {
  ValidatorReport own{Epoch(2), {.level = true, .swept = Epoch(1), .awaited = {}}, Consent{}, {}};
  EXPECT_TRUE(awaits_sweep(own));
  own.consent->leaves_behind = true;
  EXPECT_FALSE(awaits_sweep(own));
  own.consent->leaves_behind = false;
  own.progress.swept = Epoch(2);
  EXPECT_FALSE(awaits_sweep(own));
}

TEST_F(Adopters, a_resting_validator_follows_a_stored_consent_once_its_signer_returns) {
  consent({0}, fees_in(1, 7));
  Member& member = members[0];
  member.can_sign = false;
  const auto call_worker = [](ledger::peer::PeerRequest) -> Task<Result<Bytes>> {
    co_return fail(ErrorKind::unavailable, "the signer is down");
  };
  migration::Healer healer({*member.quorum, member.quorum->validator(0), call_worker, *member.store});
  ASSERT_TRUE(net.run(healer.load()));
  add_epoch_duties(healer, *net.transport, [] { return true; });
  healer.probe_soon(migration::Reach::all);
  net.executor.advance(std::chrono::minutes(2));
  EXPECT_EQ(healer.status().adoption_awaits, "");
  member.can_sign = true;
  net.executor.advance(std::chrono::minutes(5));
  EXPECT_THAT(healer.status().adoption_awaits, HasSubstr("more approvals"));
}

}  // namespace
}  // namespace zef::reconfig
