#include "reconfig/proposal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "protocol/testing/fixture.h"

namespace zef::reconfig {
namespace {

using namespace protocol;
using ::testing::HasSubstr;

class Proposals : public ::testing::Test {
 protected:
  EpochProposal approved_by(std::initializer_list<std::uint16_t> validators) {
    EpochProposal proposal{.network = net.id(), .round = Round(0), .next = next};
    for (const std::uint16_t index : validators)
      add_vote(proposal.approved, ValidatorIndex(index),
               net.sign(Approve{proposal.round, next}, net.validator_key(index, first_epoch)));
    return proposal;
  }
  Result<EpochProposal> saved_and_read(const EpochProposal& proposal) {
    ZEF_TRY(write_proposal(directory / "next.json", proposal));
    return read_proposal(directory / "next.json", net.network());
  }

  zef::testing::TempDirectory directory;
  protocol::testing::TestNetwork net;
  const NewEpoch next = net.next_epoch({3}).what.next;
};

TEST_F(Proposals, merged_files_count_each_validator_once) {
  EpochProposal proposal = approved_by({2, 0});
  ASSERT_TRUE(proposal.merge(approved_by({0, 2})));
  EXPECT_FALSE(proposal.approval(net.network()));
  ASSERT_TRUE(proposal.merge(approved_by({1})));
  EXPECT_TRUE(proposal.approval(net.network()));
  EXPECT_FALSE(proposal.decision(net.network()));
  EXPECT_EQ(missing_from(proposal.approved, net.network().committee), net.network().committee.validators()[3].name);
}

TEST_F(Proposals, votes_for_another_epoch_or_round_are_not_merged) {
  EpochProposal proposal = approved_by({0});
  EpochProposal other = approved_by({1});
  other.round = Round(1);
  EXPECT_THAT(proposal.merge(other).error().message, HasSubstr("round 1"));
  other.round = Round(0);
  ++other.next.fees.base;
  EXPECT_EQ(proposal.merge(other).error().message, "this copy proposes a different epoch");
  EXPECT_EQ(proposal.approved.size(), 1U);
}

TEST_F(Proposals, a_later_round_carries_only_what_a_quorum_approved) {
  EpochProposal few = approved_by({0, 1});
  EpochProposal enough = approved_by({0, 1, 2});
  few.enter(Round(1), net.network());
  enough.enter(Round(1), net.network());
  EXPECT_FALSE(few.carried);
  ASSERT_TRUE(enough.carried);
  EXPECT_EQ(enough.carried->what.round, Round(0));
  EXPECT_TRUE(enough.approved.empty());
}

TEST_F(Proposals, a_file_with_a_vote_for_something_else_is_refused) {
  EpochProposal proposal = approved_by({0, 1, 2});
  const auto read = saved_and_read(proposal);
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_EQ(read->approved, proposal.approved);
  proposal.adopted = proposal.approved;
  EXPECT_THAT(saved_and_read(proposal).error().message, HasSubstr("is not valid"));
}

}  // namespace
}  // namespace zef::reconfig
