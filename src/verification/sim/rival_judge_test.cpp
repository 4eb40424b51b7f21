#include "sim/rival_judge.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "protocol/votes.h"

namespace zef::sim {
namespace {

using namespace protocol;

struct JudgedRivals : ::testing::Test {
  static SimGenesis four_equal_validators() {
    SimRng rng(1);
    SimGenesis made = make_genesis(rng, 4, 1, Byzantine::none);
    for (ValidatorInfo& validator : made.genesis.validators) validator.weight = 1;
    return made;
  }

  zef::testing::ManualExecutor clock;
  Journal journal{clock, false};
  SimGenesis genesis = four_equal_validators();
  protocol::Network rules{genesis.genesis};
  Committees committees{rules, genesis};
  RivalJudge judge{committees, genesis.byzantine, journal};
  const Uid account = Uid::genesis(0);

  [[nodiscard]] Request burn(std::uint64_t amount) const {
    return {first_epoch, account, {}, {}, Transfer{{Payment{Burn{}, Amount(amount), {}}}}};
  }
  // The amount that each of the first validators votes for.
  void vote_fast(const std::vector<std::uint64_t>& amounts) {
    for (std::size_t i = 0; i < amounts.size(); ++i) judge.logged_fast_vote(i, burn(amounts[i]), first_epoch);
  }
  void lock(std::size_t validator, std::uint64_t amount, std::uint32_t round) {
    judge.logged_lock(validator, {account, {}},
                      {Prepare{}, first_epoch, {Round(round), hash_of(rules.id, burn(amount)), {}}});
  }
};

TEST_F(JudgedRivals, fast_votes_excuse_only_until_their_number_is_used) {
  vote_fast({1, 1, 2, 2});
  EXPECT_TRUE(judge.excuses(account));
  judge.executed(burn(1));
  EXPECT_FALSE(judge.excuses(account));
}

TEST_F(JudgedRivals, fast_votes_that_leave_an_honest_quorum_are_no_excuse) {
  vote_fast({1, 2});
  EXPECT_FALSE(judge.excuses(account));
  genesis.byzantine[3] = true;
  EXPECT_TRUE(judge.excuses(account));
}

TEST_F(JudgedRivals, a_lock_ends_the_excuse_of_split_fast_votes) {
  genesis.byzantine[3] = true;
  vote_fast({1, 2});
  lock(2, 1, 1);
  EXPECT_FALSE(judge.excuses(account));
}

TEST_F(JudgedRivals, rival_locks_and_a_single_fast_order_are_no_excuse) {
  genesis.byzantine[3] = true;
  vote_fast({3});
  lock(1, 1, 1);
  lock(2, 2, 2);
  EXPECT_FALSE(judge.excuses(account));
}

TEST_F(JudgedRivals, two_certifiable_requests_are_a_violation) {
  genesis.byzantine[3] = true;
  judge.cast_final_vote(0, burn(1), first_epoch);
  judge.cast_final_vote(1, burn(1), first_epoch);
  judge.cast_final_vote(2, burn(2), first_epoch);
  EXPECT_TRUE(journal.violations().empty());
  judge.cast_final_vote(1, burn(2), first_epoch);
  ASSERT_EQ(journal.violations().size(), 1U);
  EXPECT_EQ(journal.violations().front().invariant, "I1");
}

}  // namespace
}  // namespace zef::sim
