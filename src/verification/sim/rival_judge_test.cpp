#include "sim/rival_judge.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "net/rpc_frame.h"

namespace zef::sim {
namespace {

struct RivalExcuses : ::testing::Test {
  static SimGenesis four_equal_validators() {
    SimRng rng(1);
    SimGenesis made = make_genesis(rng, 4, 1, Byzantine::none);
    for (protocol::ValidatorInfo& validator : made.genesis.validators) validator.weight = 1;
    return made;
  }

  zef::testing::ManualExecutor clock;
  Journal journal{clock, false};
  SimGenesis genesis = four_equal_validators();
  protocol::Network rules{genesis.genesis};
  Committees committees{rules, genesis};
  RivalJudge judge{committees, genesis.byzantine, journal};
  const protocol::Uid account = protocol::Uid::genesis(0);

  [[nodiscard]] protocol::Request burn(std::uint64_t amount) const {
    const protocol::Payment payment{protocol::Burn{}, protocol::Amount(amount), {}};
    return {protocol::first_epoch, account, {}, {}, protocol::Transfer{{payment}}};
  }
  // The amount that each of the first validators votes for.
  void vote(const std::vector<std::uint64_t>& amounts) {
    for (std::size_t i = 0; i < amounts.size(); ++i) judge.voted(i, burn(amounts[i]), protocol::first_epoch);
  }
  void relay() {
    Bytes frame;
    net::write_rpc_frame(frame, 1, codec::encode(protocol::Query(protocol::SubmitOrder{{.request = burn(1)}})));
    judge.sent(0, {.listening = {}, .connection = 1, .to_listener = true, .frame = frame, .hostile = true});
  }
};

TEST_F(RivalExcuses, do_not_cover_a_split_among_honest_parties) {
  vote({1, 1, 2, 2});
  EXPECT_FALSE(judge.excuses(account, nullptr));
  relay();
  EXPECT_TRUE(judge.excuses(account, nullptr));
  judge.executed(burn(1));
  EXPECT_FALSE(judge.excuses(account, nullptr));
}

TEST_F(RivalExcuses, do_not_cover_votes_that_leave_an_honest_quorum) {
  vote({1, 2});
  relay();
  EXPECT_FALSE(judge.excuses(account, nullptr));
  genesis.byzantine[3] = true;
  EXPECT_TRUE(judge.excuses(account, nullptr));
}

}  // namespace
}  // namespace zef::sim
