#include "client/quorum/survey.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/testing/local_network.h"
#include "protocol/refusal_prefixes.h"

namespace zef::client {
namespace {

using namespace testing;
using protocol::testing::Chain;
using protocol::testing::pay;
using ::testing::ElementsAre;

class SurveyTest : public ::testing::Test {
 protected:
  CommitteeStatus probe() { return net.run(survey.probe(std::chrono::seconds(1))); }
  // Each executes so many requests of an account of its own, of which the others hear nothing.
  void execute(std::size_t validator, std::size_t count) {
    Chain chain(net.network, validator);
    for (std::size_t i = 0; i < count; ++i)
      static_cast<void>(net[validator].answer(SubmitProof{chain.proof(pay(protocol::Uid::genesis(4), 1))}));
  }
  static std::vector<std::uint64_t> behind(const CommitteeStatus& seen) {
    std::vector<std::uint64_t> all;
    for (const ValidatorStatus& one : seen.validators) all.push_back(one.behind);
    return all;
  }

  LocalNetwork net{{.accounts = 5}};
  Survey survey{net.executor, *net.transport, net.network.network(), net.addresses()};
};

TEST_F(SurveyTest, says_how_far_each_lags_behind_what_more_than_one_third_has_executed) {
  execute(0, 9);  // a lonely boast, perhaps
  execute(1, 5);
  execute(2, 2);
  const CommitteeStatus seen = probe();
  EXPECT_TRUE(seen.quorum);
  EXPECT_THAT(behind(seen), ElementsAre(0, 0, 3, 5));
  EXPECT_EQ(seen.validators[0].totals->executed, 9);
}

TEST_F(SurveyTest, says_who_does_not_answer_and_whether_the_others_suffice) {
  net.set_away(1, true);
  EXPECT_TRUE(probe().quorum);
  net[2].set_fault(Fault::garbage);
  const CommitteeStatus seen = probe();
  EXPECT_FALSE(seen.quorum);
  EXPECT_TRUE(seen.validators[0].totals);
  EXPECT_FALSE(seen.validators[1].totals);
  EXPECT_NE(seen.validators[1].trouble, "");
  EXPECT_FALSE(seen.validators[2].totals);
}

// Stands in for validator 0, and refuses one kind of query as a worker without its key, or without its votes, does.
template <class Refuses>
class Crippled {
 public:
  explicit Crippled(LocalNetwork& net)
      : server_(net.executor, *net.transport,
                {.on_call =
                     [this, &net](zef::net::ConnectionId connection, std::uint64_t id, ByteView body) {
                       const Query query = codec::decode<Query>(body).value();
                       const Answer answer = std::holds_alternative<Refuses>(query)
                                                 ? Answer(Refused{Unavailable{"it cannot"}})
                                                 : net[0].answer(query).value();
                       server_.respond(connection, id, codec::encode(answer));
                     }}),
        addresses_(net.addresses()) {
    addresses_[0] = server_.listen({addresses_[0].host, 0}).value();
  }
  [[nodiscard]] const std::vector<zef::net::Address>& addresses() const { return addresses_; }

 private:
  zef::net::RpcServer server_;
  std::vector<zef::net::Address> addresses_;
};

TEST_F(SurveyTest, does_not_count_a_validator_that_responds_but_cannot_sign_or_vote) {
  net.set_away(1, true);
  const Crippled<QueryAccount> without_key(net);
  const Crippled<SubmitAttempt> without_votes(net);
  for (const auto& addresses : {without_key.addresses(), without_votes.addresses()}) {
    Survey other(net.executor, *net.transport, net.network.network(), addresses);
    for (int i = 0; i < 2; ++i) {  // a failure is never taken for a signature that lasts
      const CommitteeStatus seen =
          net.run(other.probe(std::chrono::seconds(1), {.signature_lasts = std::chrono::hours(1)}));
      EXPECT_TRUE(seen.validators[0].responds());
      EXPECT_EQ(seen.validators[0].unfit, "it cannot");
      EXPECT_FALSE(seen.quorum);
    }
  }
}

TEST_F(SurveyTest, counts_a_validator_that_takes_no_attempts_only_while_current_wallets_could_never_pay) {
  net[0].refuse<SubmitAttempt>(NotSupportedYet{});
  CommitteeStatus seen = probe();
  EXPECT_TRUE(seen.validators[0].outdated && seen.quorum && !seen.outdated);
  net.set_away(1, true);
  EXPECT_FALSE(probe().quorum);
  EXPECT_FALSE(net.run(survey.probe(std::chrono::seconds(1), {.only_failed = true})).quorum);
  net[2].refuse<SubmitAttempt>(Malformed{});
  seen = probe();
  EXPECT_TRUE(seen.quorum && seen.outdated);
  net[2].refuse<SubmitAttempt>(Unavailable{"no gateway: HTTP status 400"});
  seen = probe();
  EXPECT_TRUE(seen.quorum && seen.outdated);
}

TEST_F(SurveyTest, keeps_the_quorum_while_an_outdated_validator_stops_for_its_upgrade) {
  for (const std::size_t old : {2, 3}) net[old].refuse<SubmitAttempt>(NotSupportedYet{});
  EXPECT_TRUE(probe().quorum);
  net.set_away(2, true);
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(probe().quorum);
  net.set_away(2, false);
  net[2].intercept([](const Query&) { return Answer(Refused{Unavailable{std::string(no_gateway_prefix)}}); });
  EXPECT_TRUE(probe().quorum) << "its hosted service was deleted";
  net[2].intercept(nullptr);
  EXPECT_FALSE(probe().outdated);
}

TEST_F(SurveyTest, finds_the_lost_votes_of_a_validator_that_takes_no_attempts) {
  net[0].intercept([](const Query& query) -> std::optional<Answer> {
    if (std::holds_alternative<SubmitAttempt>(query)) return Refused{NotSupportedYet{}};
    if (std::holds_alternative<AskStanding>(query)) return Refused{Unavailable{"lost votes"}};
    return std::nullopt;
  });
  EXPECT_EQ(probe().validators[0].unfit, "lost votes");
}

TEST_F(SurveyTest, counts_only_a_signature_of_the_seated_key) {
  net.set_away(1, true);
  net[0].set_fault(Fault::bad_signature);
  const CommitteeStatus seen = probe();
  EXPECT_EQ(seen.validators[0].unfit, "it does not sign with the key that has this seat in epoch 0");
  EXPECT_FALSE(seen.quorum);
}

TEST_F(SurveyTest, counts_a_validator_once_if_two_addresses_lead_to_it) {
  auto addresses = net.addresses();
  addresses[1] = addresses[2] = addresses[0];
  Survey other(net.executor, *net.transport, net.network.network(), addresses);
  EXPECT_FALSE(net.run(other.probe(std::chrono::seconds(1))).quorum);
}

TEST_F(SurveyTest, can_query_only_the_validators_that_failed) {
  for (const std::size_t validator : {0U, 2U}) execute(validator, 3);
  net.set_away(1, true);
  EXPECT_FALSE(probe().validators[1].votes());
  const auto answered = net[0].answered();
  const auto look_again = [&] {
    return net.run(survey.probe(std::chrono::seconds(1), {.only_failed = true, .keeps_counts = true}));
  };
  EXPECT_FALSE(look_again().validators[1].votes());
  net.set_away(1, false);
  EXPECT_TRUE(std::ranges::all_of(look_again().validators, &ValidatorStatus::votes));
  EXPECT_THAT(behind(look_again()), ElementsAre(0, 3, 0, 3));
  EXPECT_EQ(net[0].answered(), answered);
}

TEST_F(SurveyTest, spares_signatures_and_resting_validators) {
  const SurveyEconomy economy{.signature_lasts = std::chrono::hours(1), .resting = 3};
  net.set_away(1, true);
  EXPECT_TRUE(net.run(survey.probe(std::chrono::seconds(1), economy)).quorum);
  EXPECT_EQ(net[0].answered(), 3);
  EXPECT_TRUE(net.run(survey.probe(std::chrono::seconds(1), economy)).quorum);
  EXPECT_EQ(net[0].answered(), 5);
  EXPECT_EQ(net[3].answered(), 0);
}

}  // namespace
}  // namespace zef::client
