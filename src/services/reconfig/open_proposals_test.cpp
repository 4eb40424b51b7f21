#include "reconfig/open_proposals.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/unix_time.h"
#include "protocol/testing/fixture.h"

namespace zef::reconfig {
namespace {

using namespace protocol;

class OpenProposals : public ::testing::Test {
 protected:
  Consent& consent(std::size_t seat, const Approve& what) {
    reports[seat].emplace().consent = Consent{what, 1, false, net.sign(what, net.validator_key(seat)), {}};
    return *reports[seat]->consent;
  }
  Approval approval_of(const Approve& what) {
    Approval approval{what, {}};
    for (std::uint16_t i = 0; i < 3; ++i)
      approval.votes.emplace_back(ValidatorIndex(i), net.sign(what, net.validator_key(i)));
    return approval;
  }
  std::vector<OpenProposal> open() { return open_proposals(net.network(), reports); }

  protocol::testing::TestNetwork net;
  const NewEpoch one = net.next_epoch({3}).what.next, other = net.next_epoch({2}).what.next;
  client::Reports reports = client::Reports(4);
  const WallTime now = from_unix_ms(1'000'000);
};

TEST_F(OpenProposals, one_lock_leaves_a_quorum_for_another_proposal_but_two_do_not) {
  EpochProposal later{net.network().id, Round(3), other, {}, {}, std::nullopt};
  const auto check = [&] { return check_can_be_approved(later, open(), net.network().committee); };
  reports[0].emplace().lock = approval_of({Round(1), one});
  EXPECT_TRUE(check());
  reports[1].emplace().lock = approval_of({Round(1), one});
  ASSERT_FALSE(check());
  EXPECT_THAT(check().error().message, ::testing::HasSubstr(id_of({Round(1), one}).hex()));
  later.carried = approval_of({Round(2), other});
  EXPECT_TRUE(check());
}

TEST_F(OpenProposals, the_id_covers_the_round_and_the_epoch) {
  consent(0, {Round(1), one});
  consent(1, {Round(2), one});
  consent(2, {Round(1), other});
  consent(3, {Round(1), one});
  const auto all = open();
  ASSERT_EQ(all.size(), 3U);
  EXPECT_EQ(all[0].votes.round, Round(2));
  EXPECT_EQ(find_proposal(all, id_of({Round(1), one}))->votes.approved.size(), 2U);
  EXPECT_THAT(find_proposal(all, id_of({Round(3), one})).error().message, ::testing::HasSubstr(all[0].id.hex()));
  EXPECT_EQ(proposal_id_in(all[0].id.hex()), all[0].id);
  EXPECT_FALSE(proposal_id_in("next.json"));
}

TEST_F(OpenProposals, a_member_cannot_forge_votes_or_locks) {
  const Approve what{Round(1), one};
  consent(0, what).approved = net.sign(what, net.validator_key(1));
  consent(1, what).adopted = net.sign(what, net.validator_key(1));
  const std::array batch{what, what};
  consent(2, what).approved = net.sign_all(std::span<const Approve>(batch), net.validator_key(2)).front();
  reports[2]->lock = approval_of({Round(0), other});
  reports[2]->lock->votes.pop_back();
  Approve skips = what;
  skips.next.number = Epoch(2);
  consent(3, skips);
  const auto all = open();
  ASSERT_EQ(all.size(), 1U);
  EXPECT_THAT(names_of(all[0].votes.approved, net.network().committee),
              ::testing::ElementsAre(one.seats[1].validator.name));
  EXPECT_TRUE(all[0].votes.adopted.empty());
  EXPECT_TRUE(all[0].locks.empty());
}

TEST_F(OpenProposals, the_highest_earlier_lock_for_the_same_epoch_is_carried) {
  consent(0, {Round(5), one});
  reports[0]->lock = approval_of({Round(2), one});
  reports[1].emplace().lock = approval_of({Round(3), one});
  reports[2].emplace().lock = approval_of({Round(4), other});
  const auto all = open();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].votes.carried, approval_of({Round(3), one}));
  EXPECT_EQ(all[0].locks.size(), 2U);
  EXPECT_EQ(all[1].what(), (Approve{Round(4), other}));
}

TEST_F(OpenProposals, a_new_proposal_outranks_the_others_unless_they_are_in_the_future) {
  EXPECT_EQ(round_for(one, open(), Round(0), now), Round(1000));
  EXPECT_EQ(round_for(one, open(), Round(1000), now), Round(1001));
  consent(1, {Round(1200), other});
  consent(2, {Round(0xFFFF'FFFF), other});
  EXPECT_EQ(round_for(one, open(), Round(0), now), Round(1201));
  EXPECT_TRUE(is_future(Round(1601), now));
  EXPECT_FALSE(is_future(Round(1600), now));
}

TEST_F(OpenProposals, a_repeated_proposal_keeps_its_round_unless_that_cannot_decide_it) {
  consent(1, {Round(900), one});
  EXPECT_EQ(round_for(one, open(), Round(900), now), Round(900));
  EXPECT_EQ(round_for(one, open(), Round(901), now), Round(1000)) << "the proposer has withdrawn";
  reports[1]->lock = approval_of({Round(900), one});
  EXPECT_EQ(round_for(one, open(), Round(0), now), Round(1000));
}

}  // namespace
}  // namespace zef::reconfig
