// Catch-ups and sweeps in batches, among accounts with a history and peers that lie, stall or refuse.
#include "migration/history_upload.h"

#include <gmock/gmock.h>

#include "client/testing/local_network.h"
#include "migration/lag.h"
#include "migration/seat_link.h"
#include "migration/sweeper.h"

namespace zef::migration {
namespace {

using namespace client::testing;

using protocol::testing::Chain;

struct UsedAccounts : ::testing::Test {
  static constexpr std::size_t used = 60;
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::deque<Chain> chains{{net.network, 0}};
  AdvancedAccounts advanced;  // by the last catch-up

  UsedAccounts() { grow(used); }
  void execute(const Request& request) { ASSERT_TRUE(net.run(driver->execute(net.network.proof(request)))); }
  // A tree of accounts, each of which has paid.
  void grow(std::size_t count) {
    while (count-- > 0) {
      Chain& parent = chains[chains.size() / 4];
      const Request opening = parent.open_child(parent.key(), Amount(10));
      execute(opening);
      execute(
          chains.emplace_back(parent.child_of(opening, parent.key())).next(protocol::testing::pay(Uid::genesis(1), 1)));
    }
  }
  void announce(const Adoption& decision) {
    for (const auto& validator : net.validators) (void)validator->answer(ShowEpochs{{decision}});
    net.run(driver->learn_epochs());
  }
  [[nodiscard]] TestValidator& newcomer() { return *net.validators.back(); }
  LagMetrics catch_up(std::size_t seat) {
    const auto done = try_catch_up(seat);
    EXPECT_TRUE(done) << done.error().message;
    return done.value_or(LagMetrics{});
  }
  [[nodiscard]] Result<LagMetrics> try_catch_up(std::size_t seat) {
    const Network& newest = net.network.network().newest();
    SeatLink link(net.executor, *net.transport, newest, ValidatorIndex(static_cast<std::uint16_t>(seat)),
                  newest.committee.validators()[seat], newcomer().address());
    BatchLinks links(*driver);
    advanced = {};
    Lag lag(links, link.connection(), {.settle_time = {}, .advanced = &advanced});
    ZEF_TRY(net.run(lag.become_level()));
    return lag.metrics();
  }
  void expect_level(const LagMetrics& done) {
    EXPECT_EQ(advanced.count(), 1 + used);
    EXPECT_EQ(done.skipped, 0U);
    EXPECT_EQ(newcomer().digests(), net[2].digests());
    EXPECT_EQ(driver->counters().proofs_uploaded, 0U) << "no account needs to be handled singly";
  }
  // The validator lists the changes of another one, under its own signature.
  void list_as(std::size_t liar, TestValidator& model) {
    net[liar].intercept([this, liar, &model](const Query& query) -> std::optional<Answer> {
      if (!std::holds_alternative<QueryChanges>(query)) return std::nullopt;
      auto all = std::get<ChangesPages>(*model.answer(query));
      all.pages[0].signature = net.network.sign(all.pages[0].page, net.network.validator_key(liar));
      return all;
    });
  }
  [[nodiscard]] SweepReport sweep() {
    Sweeper sweeper(*driver, {});
    const SweepReport report = net.run(sweeper.run());
    EXPECT_TRUE(report.left.empty() && report.lagging.empty() && report.silent.empty());
    return report;
  }
};

TEST_F(UsedAccounts, a_catch_up_brings_every_generation_and_a_second_one_sends_nothing) {
  (void)net.change({3});
  expect_level(catch_up(3));
  EXPECT_EQ(catch_up(3).uploads.proofs, 0U);
}

TEST_F(UsedAccounts, a_peer_that_forges_proofs_only_slows_a_catch_up) {
  net[0].intercept([&](const Query& query) -> std::optional<Answer> {
    if (!std::holds_alternative<QueryHistories>(query)) return std::nullopt;
    auto page = std::get<Histories>(*net[1].answer(query));
    for (Proof& proof : page.proofs) proof.certificate.votes[0].second.signature.bytes[0] ^= 1;
    return page;
  });
  (void)net.change({3});
  expect_level(catch_up(3));
}

TEST_F(UsedAccounts, a_silent_peer_is_waited_for_once_and_then_avoided) {
  net[0].set_fault(Fault::silent);
  (void)net.change({3});
  const MonotonicTime began = net.executor.now();
  expect_level(catch_up(3));
  EXPECT_LT(net.executor.now() - began, 2 * driver->options().answer_time_max);
}

TEST_F(UsedAccounts, one_honest_member_of_the_first_quorum_is_enough_to_set_the_goal) {
  net.set_away(1, true);
  execute(chains.front().next(Skip{}));
  net.executor.advance(std::chrono::minutes(2));  // until the driver has given up on validator 1
  net.set_away(1, false);
  list_as(0, net[1]);
  net[3].set_delays([] { return std::chrono::milliseconds(100); });
  (void)net.change({3});
  catch_up(3);
  EXPECT_EQ(newcomer().digests(), net[2].digests());
}

TEST_F(UsedAccounts, a_member_that_inflates_its_states_causes_no_difference) {
  net[0].set_fault(Fault::inventing);
  (void)net.change({3});
  expect_level(catch_up(3));
}

TEST_F(UsedAccounts, a_catch_up_fails_while_openings_are_stuck_at_the_newcomer) {
  (void)net.change({3});
  newcomer().hold_effects(true);
  EXPECT_EQ(try_catch_up(3).error().kind, ErrorKind::unavailable);
  newcomer().hold_effects(false);
  catch_up(3);
  EXPECT_EQ(newcomer().digests(), net[2].digests());
}

TEST_F(UsedAccounts, a_catch_up_fails_while_openings_are_stuck_at_a_member) {
  announce(net.change({3}));
  newcomer().hold_effects(true);
  EXPECT_THAT(try_catch_up(3).error().message, ::testing::HasSubstr("has not opened the account"));
}

TEST_F(UsedAccounts, a_catch_up_outlasts_a_stall_of_the_newcomer) {
  (void)net.change({3});
  const MonotonicTime recovers = net.executor.now() + std::chrono::seconds(20);
  newcomer().intercept([&](const Query& query) -> std::optional<Answer> {
    if (!std::holds_alternative<QueryChanges>(query) || net.executor.now() >= recovers) return std::nullopt;
    return Refused{Unavailable{}};
  });
  expect_level(catch_up(3));
}

TEST_F(UsedAccounts, a_member_gets_the_history_of_accounts_that_open_late) {
  announce(net.change({3}));
  newcomer().hold_effects(true);
  bool is_held = true;
  net.executor.after(std::chrono::seconds(15), [&] { newcomer().hold_effects(is_held = false); });
  catch_up(3);
  EXPECT_FALSE(is_held);
  EXPECT_EQ(newcomer().digests(), net[2].digests());
}

TEST_F(UsedAccounts, a_repeated_catch_up_does_not_succeed_while_late_accounts_lack_their_children) {
  announce(net.change({3}));
  newcomer().hold_effects(true);
  ASSERT_FALSE(try_catch_up(3));  // the first generation is level from now on
  newcomer().hold_effects(false);
  newcomer().hold_effects(true);  // only the second generation has opened
  EXPECT_THAT(try_catch_up(3).error().message, ::testing::HasSubstr("has not opened the account"));
  newcomer().hold_effects(false);
  catch_up(3);
  EXPECT_EQ(newcomer().digests(), net[2].digests());
}

TEST_F(UsedAccounts, a_liar_and_a_silent_member_cannot_hide_stuck_openings) {
  announce(net.change({3}));
  newcomer().hold_effects(true);
  list_as(0, newcomer());
  net[1].refuse<QueryChanges>(Unavailable{});
  EXPECT_THAT(try_catch_up(3).error().message, ::testing::HasSubstr("has not opened the account"));
}

TEST_F(UsedAccounts, a_claim_is_not_dismissed_while_the_members_that_could_prove_it_fail) {
  net.set_away(1, true);
  execute(chains.back().next(Skip{}));
  net.executor.advance(std::chrono::minutes(2));  // until the driver has given up on validator 1
  net.set_away(1, false);
  const auto lacks_last = [&](const Query& query) {
    const auto* asked = std::get_if<QueryHistories>(&query);
    return asked != nullptr && std::ranges::any_of(asked->accounts, [&](const HistoryCursor& it) {
             return it.account == chains.back().account() && it.from == SequenceNumber(1);
           });
  };
  net[0].intercept([&](const Query& query) -> std::optional<Answer> {
    if (std::holds_alternative<QueryHistories>(query)) return net[1].answer(query);
    if (!std::holds_alternative<QueryAccount>(query)) return std::nullopt;
    auto stale = std::get<SignedAccountState>(*net[1].answer(query));
    return SignedAccountState{stale.state, ValidatorIndex(0),
                              net.network.sign(stale.state, net.network.validator_key(0))};
  });
  for (const std::size_t honest : {2, 3})
    net[honest].intercept([&](const Query& query) -> std::optional<Answer> {
      if (lacks_last(query)) return Refused{Unavailable{}};
      return std::holds_alternative<QueryHistories>(query) ? net[1].answer(query) : std::nullopt;
    });
  (void)net.change({3});
  EXPECT_THAT(try_catch_up(3).error().message, ::testing::HasSubstr("too few validators have supplied"));
}

TEST_F(UsedAccounts, a_source_with_useless_proofs_is_not_asked_once_for_each_account) {
  struct Forger : HistorySource {
    Proof model;
    std::size_t reads = 0;
    Task<Result<std::vector<Proof>>> read(ShardId, std::vector<HistoryCursor> cursors) override {
      ++reads;
      Request& request = std::get<Confirm>(model.certificate.value.kind).request;
      model.account = request.account = cursors.front().account;
      co_return std::vector{model};
    }
  } forger;
  forger.model = net.network.proof(Chain(net.network, 1).next(Skip{}));
  std::vector<HistoryGoal> goals;
  for (std::uint64_t i = 2; i < 8; ++i) goals.push_back({Uid::genesis(i), SequenceNumber(5)});
  for (HistoryGoal& goal : goals)
    goal.known = std::get<SignedAccountState>(*net[3].answer(QueryAccount{goal.account, {}}));
  BatchLinks links(*driver);
  UploadCounts counts;
  HistoryUpload upload(links, driver->validator(3), {}, {&forger}, counts);
  ASSERT_TRUE(net.run(upload.upload(ShardId(0), goals)));
  EXPECT_EQ(forger.reads, 2U);
}

TEST_F(UsedAccounts, a_sweep_names_an_outgoing_member_that_it_has_not_heard) {
  announce(net.change({3}));
  net.set_away(3, true);
  EXPECT_EQ(sweep().unheard.size(), 1U);
  net.set_away(3, false);
  net.executor.advance(std::chrono::minutes(2));
  EXPECT_TRUE(sweep().unheard.empty());
}

TEST_F(UsedAccounts, a_sweep_names_a_member_that_fails_only_to_list_its_bounds) {
  announce(net.change({}));
  net[3].intercept([](const Query& query) -> std::optional<Answer> {
    const auto* listing = std::get_if<QueryListing>(&query);
    if (listing == nullptr || listing->listing != list_bound) return std::nullopt;
    return Refused{Unavailable{}};
  });
  Sweeper sweeper(*driver, {});
  EXPECT_EQ(net.run(sweeper.run()).silent.size(), 1U);
}

TEST_F(UsedAccounts, the_committee_supplies_what_a_preferred_source_lacks) {
  struct Stale : HistorySource {
    std::size_t reads = 0;
    Task<Result<std::vector<Proof>>> read(ShardId, std::vector<HistoryCursor>) override {
      ++reads;
      co_return std::vector<Proof>();
    }
  } stale;
  (void)net.change({3});
  const Network& newest = net.network.network().newest();
  SeatLink link(net.executor, *net.transport, newest, ValidatorIndex(3), newest.committee.validators()[3],
                newcomer().address());
  BatchLinks links(*driver);
  LagState state(driver->network(), link.connection().info().public_key);
  PassContext context{links, link.connection(), state, Pace(net.executor, 0), {}, {}, &advanced};
  PeerState peer;
  ASSERT_TRUE(net.run(Pass(context, links.to(driver->validator(0)), peer, {&stale}, {}).run()));
  expect_level(context.metrics);
  EXPECT_GT(stale.reads, used / 2);
}

TEST_F(UsedAccounts, a_catch_up_reads_past_members_that_refuse_pages_of_history) {
  (void)net.change({3});
  for (const std::size_t i : {0, 1}) net[i].refuse<QueryHistories>(NotSupportedYet{});
  expect_level(catch_up(3));
}

TEST_F(UsedAccounts, a_catch_up_waits_while_the_budgets_for_bulk_queries_are_spent) {
  (void)net.change({3});
  for (const auto& validator : net.validators)
    validator->intercept([this, funded = std::map<std::size_t, MonotonicTime>()](const Query& query) mutable {
      const bool is_bulk = std::holds_alternative<QueryHistories>(query) || std::holds_alternative<QueryChanges>(query);
      const MonotonicTime now = net.executor.now();
      const bool waits =
          is_bulk && now < funded.try_emplace(query.index(), now + std::chrono::seconds(8)).first->second;
      return waits ? std::optional<Answer>(Refused{Overloaded{200}}) : std::nullopt;
    });
  expect_level(catch_up(3));
}

TEST_F(UsedAccounts, certificates_of_a_retired_committee_come_with_testimonies) {
  announce(net.change({0, 1}));
  EXPECT_EQ(sweep().moved, 8 + used);
  for (const std::size_t retired : {0, 1}) net.set_away(retired, true);
  (void)net.change({3});
  expect_level(catch_up(3));
}

TEST_F(UsedAccounts, a_sweep_sends_a_newcomer_what_happened_after_its_catch_up) {
  const Adoption decision = net.change({3});
  expect_level(catch_up(3));
  grow(20);
  announce(decision);
  EXPECT_EQ(sweep().moved, 8 + used + 20);
  EXPECT_EQ(newcomer().digests(), net[2].digests());
  EXPECT_EQ(driver->counters().proofs_uploaded, 0U);
}

TEST_F(UsedAccounts, a_member_with_false_standings_does_not_stop_a_sweep) {
  net[3].set_fault(Fault::ahead);
  announce(net.change({3}));
  EXPECT_EQ(sweep().moved, 8 + used);
  EXPECT_EQ(newcomer().digests(), net[2].digests());
}

}  // namespace
}  // namespace zef::migration
