// A sweep or an owner ends an instance of the previous epoch against a party that spoils every round that it can.
#include <gtest/gtest.h>

#include "client/instance_driver.h"
#include "client/testing/local_network.h"
#include "protocol/testing/agreement.h"

namespace zef::client::testing {
namespace {

struct InstanceEnding : ::testing::Test {
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  InstanceDriver instances{*driver};
  protocol::testing::Chain starter{net.network, 7}, first{net.network, 0}, second{net.network, 1};
  protocol::testing::Agreement swap{net.network, starter, {&first, &second}};

  // `uninformed` misses the announcement of the next epoch.
  explicit InstanceEnding(std::optional<std::size_t> uninformed = std::nullopt) {
    const ShowEpochs shown{{net.change({})}};
    for (std::size_t i = 0; i < net.validators.size(); ++i) {
      (void)net[i].answer(SubmitProof{swap.start_proof()});
      (void)net[i].answer(swap.show_locks({0, 1}));
      if (i != uninformed) (void)net[i].answer(shown);
    }
  }

  Round round_at(std::size_t validator) { return net[validator].instance(swap.uid()).value().round; }
  SubmitProposal by_member(std::size_t member, SubmitProposal message) const {
    message.delegate = net.network.validator_key(member).public_key();
    message.signature = net.network.sign(message.proposal, net.network.validator_key(member));
    return message;
  }
  // The validator receives the spoiler's proposal before any other query of each round.
  void spoil(std::size_t validator, const std::function<SubmitProposal(Round)>& proposal) {
    net[validator].intercept([=, this, spoilt = std::set<Round>()](const Query&) mutable -> std::optional<Answer> {
      if (const Round round = round_at(validator); spoilt.insert(round).second)
        (void)net[validator].answer(proposal(round));
      return std::nullopt;
    });
  }
  Outcome<InstanceView> sweep(const crypto::SigningKey& key) {
    return net.run(instances.end(swap.uid(), key, std::chrono::seconds(10)));
  }
  // Validator 3 reports the round of validator 0 and never votes.
  void withhold_votes() {
    net[3].intercept([this](const Query&) -> std::optional<Answer> { return net[0].instance(swap.uid()).value(); });
  }
};

TEST_F(InstanceEnding, a_sweep_outlasts_an_owner_who_splits_every_round) {
  for (std::size_t i = 0; i < 4; ++i)
    spoil(i, [this, i](Round round) {
      return swap.propose(round, i < 2 ? Decision(Confirmed{}) : Decision(Aborted{}), round.value() % 2);
    });
  EXPECT_EQ(sweep(net.network.validator_key(0)).value().decision(), Decision(Aborted{}));
  EXPECT_EQ(round_at(0), Round(3));
}

TEST_F(InstanceEnding, a_sweep_continues_until_its_own_round_against_a_member) {
  (void)net[0].answer(swap.show(swap.precommit(Round(0), Confirmed{})));
  for (std::size_t i = 0; i < 3; ++i) (void)net[i].answer(swap.show(swap.timeout(Round(0))));
  spoil(1, [this](Round round) { return by_member(3, swap.propose(round, Aborted{}, 0)); });
  withhold_votes();
  EXPECT_EQ(sweep(net.network.validator_key(0)).value().decision(), Decision(Confirmed{}));
  EXPECT_EQ(round_at(0), Round(12));
}

TEST_F(InstanceEnding, an_owner_confirms_in_its_own_round_against_a_member) {
  for (const std::size_t i : {0, 1})
    spoil(i, [this](Round round) { return by_member(3, swap.propose(round, Aborted{}, 0)); });
  const auto view = net.run(instances.drive(swap.uid(), {{first.account(), &swap.delegate(0)}}, swap.all_locks(),
                                            DesiredDecision::confirm, std::chrono::seconds(30)));
  EXPECT_EQ(view.value().decision(), Decision(Confirmed{}));
}

TEST_F(InstanceEnding, a_member_cannot_confirm_without_a_certificate) {
  EXPECT_TRUE(
      std::holds_alternative<Refused>(net[0].answer(by_member(3, swap.propose(Round(0), Confirmed{}, 0))).value()));
  EXPECT_FALSE(net[0].instance(swap.uid()).value().voted);
}

TEST_F(InstanceEnding, a_validator_that_was_left_many_rounds_behind_catches_up_at_once) {
  for (const std::size_t i : {0, 1}) (void)net[i].answer(swap.show(swap.timeout(Round(602))));
  withhold_votes();
  EXPECT_TRUE(sweep(net.network.validator_key(0)));
  EXPECT_EQ(round_at(2), Round(603));
}

TEST_F(InstanceEnding, validators_catch_up_by_timeouts_if_the_certificate_of_the_round_is_lost) {
  for (const std::size_t i : {0, 1}) {
    net[i].refuse<QueryTimeout>(NotFound{});
    (void)net[i].answer(swap.show(swap.timeout(Round(2))));
  }
  withhold_votes();
  EXPECT_TRUE(sweep(net.network.validator_key(0)));
}

TEST(InstanceWithoutLocks, is_ended_once_slow_workers_have_read_the_epoch) {
  LocalNetwork net;
  const auto driver = net.driver();
  InstanceDriver instances(*driver);
  protocol::testing::Chain first(net.network, 0), second(net.network, 1);
  const protocol::testing::Agreement swap(net.network, first, {&first, &second});
  for (const auto& validator : net.validators) (void)validator->answer(SubmitProof{swap.start_proof()});
  const ShowEpochs shown{{net.change({})}};
  for (const auto& validator : net.validators) (void)validator->answer(shown);
  const MonotonicTime read = net.executor.now() + std::chrono::seconds(5);
  for (const std::size_t i : {0, 1})
    net[i].intercept([&, i](const Query& query) -> std::optional<Answer> {
      if (!std::holds_alternative<EndInstance>(query) || net.executor.now() >= read) return std::nullopt;
      return Refused{InstanceRefused{"not a member", 0, net[i].instance(swap.uid()).value()}};
    });
  const auto end = [&](Duration time) {
    return net.run(instances.end(swap.uid(), net.network.validator_key(0), time));
  };
  EXPECT_FALSE(end(std::chrono::seconds(1)));
  const auto view = end(std::chrono::seconds(10));
  ASSERT_TRUE(view) << view.error().message;
  EXPECT_EQ(view->decision(), Decision(Aborted{}));
}

TEST(InstanceOfEarlierEpoch, is_decided_by_its_owner_with_a_validator_that_missed_its_start) {
  LocalNetwork net;
  const auto driver = net.driver();
  InstanceDriver instances(*driver);
  protocol::testing::Chain starter(net.network, 7), first(net.network, 0), second(net.network, 1);
  const protocol::testing::Agreement swap(net.network, starter, {&first, &second});
  for (const std::size_t i : {0, 2, 3}) (void)net[i].answer(SubmitProof{swap.start_proof()});
  const ShowEpochs shown{{net.change({})}};
  for (const auto& validator : net.validators) (void)validator->answer(shown);
  net.set_away(0, true);
  const auto view = net.run(instances.drive(swap.uid(), {{first.account(), &swap.delegate(0)}}, swap.all_locks(),
                                            DesiredDecision::abort, std::chrono::seconds(30)));
  ASSERT_TRUE(view) << view.error().message;
  EXPECT_EQ(view->decision(), Decision(Aborted{}));
}

TEST(InstanceOfLaterEpoch, has_the_round_of_its_own_committee_with_an_added_seat) {
  protocol::testing::TestNetwork net;
  protocol::testing::Chain starter(net, 7), first(net, 0), second(net, 1);
  const protocol::testing::Agreement swap(net, starter, {&first, &second});
  Adoption grown = net.next_epoch();
  grown.what.next.seats.push_back({{"new", net.account_key(5).public_key(), 1, net.uid(0)}, "new:7000"});
  for (auto& [index, signature] : grown.votes) signature = net.sign(grown.what, net.validator_key(index.value()));
  ASSERT_TRUE(learn(net.network(), grown).has_value());
  InstanceView view{.instance = swap.uid(), .start = swap.start_proof(), .terms = swap.terms()};
  std::get<Confirm>(view.start.certificate.value.kind).request.epoch = Epoch(1);
  view.positions[ValidatorIndex(3)].round = Round(2);
  view.positions[ValidatorIndex(4)].round = Round(2);
  EXPECT_EQ(view.round(net.network()), Round(2));
}

struct MissedAnnouncement : InstanceEnding {
  MissedAnnouncement() : InstanceEnding(2) {}
};

TEST_F(MissedAnnouncement, does_not_stop_a_sweep_that_needs_the_validator) {
  withhold_votes();
  const auto view = sweep(net.network.validator_key(0));
  ASSERT_TRUE(view) << view.error().message;
  EXPECT_EQ(view->decision(), Decision(Aborted{}));
}

TEST_F(InstanceEnding, a_key_without_a_seat_is_refused_at_once) {
  const auto view = sweep(protocol::testing::test_key(9));
  ASSERT_FALSE(view);
  EXPECT_EQ(view.error().kind, FailureKind::invalid);
}

}  // namespace
}  // namespace zef::client::testing
