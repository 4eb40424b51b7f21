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
  void send(std::size_t validator, const protocol::Query& query, Site client, bool hostile = false) {
    Bytes frame;
    net::write_rpc_frame(frame, 1, codec::encode(query));
    judge.sent(validator, {{}, 1, true, frame, hostile, client});
  }
  void relay() { send(0, protocol::SubmitOrder{{.request = burn(1)}}, Site{}, true); }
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

// Two of four validators vote for an order that a restored wallet has lost. The steps are a millisecond apart.
struct RivalOfAbandonedOrder : RivalExcuses {
  static constexpr Site wallet{1}, other_client{2};

  RivalOfAbandonedOrder() {
    judge.watch_restores(account);
    judge.faults_stopped();
  }
  void abandon() {
    vote({1, 1});
    clock.advance(std::chrono::milliseconds(1));
  }
  void read(Site client) {
    for (std::size_t validator = 0; validator < 4; ++validator)
      send(validator, protocol::QueryAccount{account, {}}, client);
    clock.advance(std::chrono::milliseconds(1));
  }
  bool signing_is_a_violation() {
    send(0, protocol::SubmitOrder{{.request = burn(2)}}, wallet);
    return std::ranges::count(journal.violations(), "rival", &Violation::invariant) == 1;
  }
};

TEST_F(RivalOfAbandonedOrder, is_a_violation_if_the_votes_precede_the_read) {
  abandon();
  read(wallet);
  EXPECT_TRUE(signing_is_a_violation());
}

TEST_F(RivalOfAbandonedOrder, is_excused_if_the_votes_follow_the_wallets_own_read) {
  read(wallet);
  abandon();
  read(other_client);
  EXPECT_FALSE(signing_is_a_violation());
}

TEST_F(RivalOfAbandonedOrder, is_a_violation_without_a_read) {
  abandon();
  EXPECT_TRUE(signing_is_a_violation());
}

TEST_F(RivalOfAbandonedOrder, is_a_violation_after_a_stale_read) {
  read(wallet);
  abandon();
  clock.advance(std::chrono::seconds(1));
  EXPECT_TRUE(signing_is_a_violation());
}

}  // namespace
}  // namespace zef::sim
