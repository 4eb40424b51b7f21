#include "client/survey.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client {
namespace {

using namespace testing;
using protocol::testing::Chain;
using protocol::testing::pay;
using ::testing::ElementsAre;

class SurveyTest : public ::testing::Test {
 protected:
  NetworkStandings look() { return net.run(survey.look(std::chrono::seconds(1))); }
  // Each executes so many requests of an account of its own, of which the others hear nothing.
  void execute(std::size_t validator, std::size_t count) {
    Chain chain(net.network, validator);
    for (std::size_t i = 0; i < count; ++i)
      static_cast<void>(net[validator].answer(SubmitProof{chain.proof(pay(protocol::Uid::genesis(4), 1))}));
  }
  static std::vector<std::uint64_t> behind(const NetworkStandings& seen) {
    std::vector<std::uint64_t> all;
    for (const Standing& one : seen.validators) all.push_back(one.behind);
    return all;
  }

  LocalNetwork net{{.accounts = 5}};
  Survey survey{net.executor, *net.transport, net.network.network(), net.addresses()};
};

TEST_F(SurveyTest, says_how_far_each_lags_behind_what_more_than_one_third_has_executed) {
  execute(0, 9);  // a lonely boast, perhaps
  execute(1, 5);
  execute(2, 2);
  const NetworkStandings seen = look();
  EXPECT_TRUE(seen.quorum);
  EXPECT_THAT(behind(seen), ElementsAre(0, 0, 3, 5));
  EXPECT_EQ(seen.validators[0].totals->executed, 9);
}

TEST_F(SurveyTest, says_who_does_not_answer_and_whether_the_others_suffice) {
  net.set_away(1, true);
  EXPECT_TRUE(look().quorum);
  net[2].set_fault(Fault::garbage);
  const NetworkStandings seen = look();
  EXPECT_FALSE(seen.quorum);
  EXPECT_TRUE(seen.validators[0].totals);
  EXPECT_FALSE(seen.validators[1].totals);
  EXPECT_NE(seen.validators[1].trouble, "");
  EXPECT_FALSE(seen.validators[2].totals);
}

}  // namespace
}  // namespace zef::client
