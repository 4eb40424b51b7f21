// Payments continue while committees and fees change, known to clients or not (docs/reference/epoch-rules.md).
#include <gtest/gtest.h>

#include "client/quorum/old_bound.h"
#include "client/quorum/survey.h"
#include "client/testing/local_network.h"
#include "migration/lag.h"
#include "migration/sweeper.h"
#include "protocol/testing/agreement.h"

namespace zef::client::testing {
namespace {

struct ClientEpochs : ::testing::Test {
  LocalNetwork net{{.fees = {.base = 1}}};
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::unique_ptr<AccountDriver> alice = net.account(*driver, 0);

  // The driver has heard of it, too: else it goes on in the old epoch until somebody moves the account.
  void announce(const Adoption& decision, std::size_t validator) {
    ShowEpochs shown;
    shown.decisions.push_back(decision);
    ASSERT_TRUE(std::holds_alternative<KnownEpochs>(*net[validator].answer(Query(shown))));
    net.run(driver->learn_epochs());
  }
  void pay(AccountDriver& from, std::uint64_t amount = 5) {
    const auto paid = net.run(from.run(protocol::testing::pay(net.network.uid(1), amount)));
    ASSERT_TRUE(paid.has_value()) << paid.error().message;
  }
  [[nodiscard]] SequenceNumber next(std::size_t validator) {
    const auto state = net[validator].account(alice->uid());
    return state ? state->next : SequenceNumber(0);
  }
};

TEST_F(ClientEpochs, a_validator_is_replaced_between_two_payments) {
  for (int i = 0; i < 6; ++i) pay(*alice);
  announce(net.change({3}, FeeSchedule{.base = 3}), 1);
  pay(*alice);
  EXPECT_EQ(alice->chain().next, SequenceNumber(7));
  EXPECT_EQ(alice->chain().balance, 1'000'000 - 7 * 5 - 6 * 4 - 12);
  net.set_away(3, true);
  net.set_away(0, true);  // so that the new one is needed
  pay(*alice);
  EXPECT_EQ(next(4), SequenceNumber(8));
}

TEST_F(ClientEpochs, two_are_replaced_at_once_and_the_old_ones_stop) {
  for (int i = 0; i < 3; ++i) pay(*alice);
  announce(net.change({2, 3}), 0);
  pay(*alice);
  net.set_away(2, true);
  net.set_away(3, true);
  pay(*alice);
  const auto late = net.driver();  // knows the genesis only
  const auto summary = net.run(late->query_account(alice->uid()));
  ASSERT_TRUE(summary.has_value()) << summary.error().message;
  EXPECT_EQ(summary->next, SequenceNumber(5));
  EXPECT_EQ(late->network().epoch, Epoch(1));
}

// The others vote at once, in the next epoch, which the payer has not heard of; nobody listens where the old one was.
TEST_F(ClientEpochs, a_payment_does_not_wait_for_a_validator_that_was_replaced) {
  pay(*alice);
  ShowEpochs shown;
  shown.decisions.push_back(net.change({3}));
  ASSERT_TRUE(std::holds_alternative<KnownEpochs>(*net[0].answer(Query(shown))));
  const auto operators = net.driver();
  net.run(operators->learn_epochs());
  const auto moved = net.run(operators->migrate_to_newest(alice->uid()));
  ASSERT_TRUE(moved.has_value()) << moved.error().message;
  net.set_away(3, true);
  const MonotonicTime began = net.executor.now();
  pay(*alice);
  EXPECT_LT(net.executor.now() - began, std::chrono::seconds(3));
  EXPECT_EQ(driver->network().epoch, Epoch(1));
}

TEST_F(ClientEpochs, a_copys_position_is_not_adopted_until_a_quorum_has_confirmed_the_epoch) {
  const TestValidator::Interceptor hide_epochs = [](const Query& query) -> std::optional<Answer> {
    if (!std::holds_alternative<AskEpochs>(query)) return std::nullopt;
    return Refused{Unavailable{}};
  };
  const auto copy = net.account(*driver, 0);
  pay(*alice);
  pay(*copy, 6);
  for (const std::size_t i : {0, 1}) net[i].intercept(hide_epochs);
  const auto paid = net.run(alice->run(protocol::testing::pay(net.network.uid(1), 5)));
  ASSERT_FALSE(paid);
  EXPECT_EQ(paid.error().kind, FailureKind::unavailable);
  EXPECT_FALSE(alice->pending());
  EXPECT_EQ(alice->chain().next, SequenceNumber(1)) << "a driver that is made from this state asks again";
  for (const std::size_t i : {0, 1}) net[i].intercept(nullptr);
  pay(*alice);
  EXPECT_EQ(alice->chain().next, SequenceNumber(3));
}

// Validator 3 is faulty, has the retired keys, and responds first.
struct RivalEpochs : ::testing::Test {
  RivalEpochs() {
    const Adoption forged = net.network.next_epoch({0, 1, 2});
    real.decisions.push_back(net.change({}, FeeSchedule{.base = 2}));
    net[3].intercept([forged](const Query& query) -> std::optional<Answer> {
      const auto* asked = std::get_if<AskEpochs>(&query);
      if (asked == nullptr || asked->from != Epoch(1)) return std::nullopt;
      return KnownEpochs{{forged}};
    });
  }
  void tell(std::size_t validator, Duration delay) {
    ASSERT_TRUE(std::holds_alternative<KnownEpochs>(*net[validator].answer(Query(real))));
    net[validator].set_delays([delay] { return delay; });
  }
  [[nodiscard]] bool knows_real(const Network& network) const {
    return std::ranges::equal(network.epochs->decisions(), real.decisions);
  }

  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  ShowEpochs real;
};

TEST_F(RivalEpochs, the_first_response_does_not_choose) {
  for (const std::size_t i : {0, 1, 2}) tell(i, std::chrono::seconds(1));
  net.run(driver->learn_epochs());
  EXPECT_EQ(driver->network().epoch, first_epoch) << "the others are only slow";
  EXPECT_TRUE(net.run(driver->confirm_committee()));
  EXPECT_TRUE(knows_real(driver->network()));
}

TEST_F(RivalEpochs, a_tie_within_a_quorum_waits_for_the_last_member) {
  tell(0, std::chrono::milliseconds(10));
  tell(2, std::chrono::seconds(1));
  EXPECT_TRUE(net.run(driver->confirm_committee()));
  EXPECT_TRUE(knows_real(driver->network()));
}

TEST_F(RivalEpochs, a_lasting_tie_teaches_and_confirms_nothing) {
  tell(0, std::chrono::milliseconds(10));
  for (const std::size_t i : {1, 2}) net.set_away(i, true);
  EXPECT_FALSE(net.run(driver->confirm_committee()));
  EXPECT_EQ(driver->network().epoch, first_epoch);
}

TEST_F(RivalEpochs, a_survey_takes_the_real_one) {
  for (const std::size_t i : {0, 1, 2}) tell(i, std::chrono::milliseconds(10));
  const Network known(net.network.genesis());
  Survey survey(net.executor, *net.transport, known, net.addresses());
  net.run(survey.learn_epochs(net.run(survey.probe(std::chrono::seconds(1))), std::chrono::seconds(1)));
  EXPECT_TRUE(knows_real(known));
}

// The false standing is among the first three. With an open vote, the other standings do not refute it.
TEST(ClientStandings, a_member_that_claims_more_and_withholds_the_history_stops_no_payment) {
  using namespace std::chrono_literals;
  for (std::size_t run = 0; run < 8; ++run) {
    const std::size_t liar = run % 4;
    const bool has_open_vote = run >= 4;
    SCOPED_TRACE(run);
    LocalNetwork net;
    const auto driver = net.driver();
    const auto alice = net.account(*driver, 0);
    if (has_open_vote) {
      const Request begun =
          protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 9));
      (void)net[(liar + 1) % 4].answer(SubmitOrder{net.network.order(begun, net.key(0))});
    }
    ShowEpochs shown;
    shown.decisions.push_back(net.change({}, FeeSchedule{.base = 2}));
    for (std::size_t i = 0; i < 4; ++i) {
      (void)net[i].answer(Query(shown));
      if (i != liar) net[i].set_delays([i] { return Duration(10ms * (i + 1)); });
    }
    net[liar].set_fault(Fault::ahead);
    const MonotonicTime began = net.executor.now();
    const auto paid = net.run(alice->run(protocol::testing::pay(net.network.uid(1), 5)));
    ASSERT_TRUE(paid.has_value()) << paid.error().message;
    if (!has_open_vote) EXPECT_LT(net.executor.now() - began, 3s);
  }
}

TEST_F(ClientEpochs, an_order_of_before_is_finished_by_the_next_committee) {
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(true);
  DriverOptions hasty;
  hasty.operation_time_max = std::chrono::seconds(1);
  const auto short_lived = net.driver(hasty);
  const auto before = net.account(*short_lived, 0);
  EXPECT_FALSE(net.run(before->run(protocol::testing::pay(net.network.uid(1), 7))).has_value());
  ASSERT_TRUE(before->pending().has_value());
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(false);
  announce(net.change({3}), 0);
  alice->restore(*before->pending(), std::nullopt, std::nullopt);
  const auto finished = net.run(alice->finish_pending());
  ASSERT_TRUE(finished.has_value()) << finished.error().message;
  EXPECT_EQ(alice->chain().next, SequenceNumber(1));
  EXPECT_EQ(alice->chain().balance, 1'000'000 - 7 - 4);
  pay(*alice);
}

TEST_F(ClientEpochs, several_epochs_pass_while_an_account_sleeps) {
  pay(*alice);
  const auto bob = net.account(*driver, 1);
  for (int epoch = 0; epoch < 3; ++epoch) {
    announce(net.change({static_cast<std::size_t>(epoch)}), 3);
    pay(*bob, 1);
    ASSERT_TRUE(net.run(driver->migrate_to_newest(alice->uid())).has_value());
  }
  for (const std::size_t old : {0, 1, 2}) net.set_away(old, true);
  pay(*alice);
  EXPECT_EQ(driver->network().epoch, Epoch(3));
}

// ---- copies of a key that asked some validators each, with fast orders

struct ClientSplitVotes : ClientEpochs {
  ClientSplitVotes() = default;

  void vote(std::uint64_t amount, const std::vector<std::size_t>& validators) {
    const Request request{first_epoch, alice->uid(), SequenceNumber(0), alice->chain().head,
                          protocol::testing::pay(net.network.uid(1), amount)};
    for (const std::size_t i : validators)
      ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(request, net.key(0))})));
  }
  void expect_refused(FailureKind kind, std::string_view why) {
    const auto paid = net.run(alice->run(protocol::testing::pay(net.network.uid(1), 5)));
    ASSERT_FALSE(paid.has_value());
    EXPECT_EQ(paid.error().kind, kind);
    EXPECT_NE(paid.error().message.find(why), std::string::npos) << paid.error().message;
    EXPECT_FALSE(alice->pending()) << "nothing more is signed for this number";
  }
  [[nodiscard]] Balance received() { return net[0].account(net.network.uid(1))->balance - 1'000'000; }
  [[nodiscard]] PairBound pair_bound() {
    return net.run(read_pair_bound(*driver, net.run(driver->query_account(alice->uid())).value()));
  }
};

TEST_F(ClientSplitVotes, end_in_the_next_epoch_when_none_was_certified) {
  vote(10, {0});
  vote(20, {1});
  vote(30, {2});
  expect_refused(FailureKind::other_pending, "can pay again in the network's next epoch");
  announce(net.change({}, FeeSchedule{.base = 2}), 0);
  pay(*alice);
  EXPECT_EQ(next(0), SequenceNumber(1));
  EXPECT_EQ(received(), 5) << "the orders of the split have lapsed";
}

TEST_F(ClientSplitVotes, end_in_the_next_epoch_with_the_one_that_may_be_certified) {
  vote(10, {0, 1});
  vote(20, {2});
  vote(30, {3});
  expect_refused(FailureKind::other_pending, "next epoch finishes one of them");
  announce(net.change({}, FeeSchedule{.base = 2}), 0);
  pay(*alice);
  EXPECT_EQ(next(0), SequenceNumber(2));
  EXPECT_EQ(received(), 15);
}

TEST_F(ClientSplitVotes, bind_an_account_for_ever_when_two_may_be_certified) {
  vote(10, {0, 1});
  vote(20, {2, 3});
  expect_refused(FailureKind::other_pending, "only a wallet that has the certificate of one of them");
  announce(net.change({}, FeeSchedule{.base = 2}), 0);
  expect_refused(FailureKind::other_pending, "an earlier epoch may have certified either of two");
}

TEST_F(ClientSplitVotes, that_bind_an_account_are_reported_to_both_signers) {
  vote(10, {0, 1});
  vote(20, {2, 3});
  announce(net.change({}, FeeSchedule{.base = 2}), 0);
  for (const std::uint64_t amount : {10U, 20U}) {
    const auto signer = net.account(*driver, 0);
    const Request request{first_epoch, signer->uid(), SequenceNumber(0), signer->chain().head,
                          protocol::testing::pay(net.network.uid(1), amount)};
    signer->restore(net.network.order(request, net.key(0)), std::nullopt, std::nullopt);
    const auto finished = net.run(signer->finish_pending());
    ASSERT_FALSE(finished.has_value());
    EXPECT_TRUE(finished.error().message.contains("may have certified either of two")) << finished.error().message;
    EXPECT_TRUE(signer->pending()) << "a certificate may exist";
  }
}

TEST_F(ClientSplitVotes, that_bind_an_account_are_read_without_a_key) {
  vote(10, {0, 1});
  vote(20, {2, 3});
  for (const std::uint64_t base : {2U, 3U}) {
    announce(net.change({}, FeeSchedule{.base = base}), 0);
    EXPECT_EQ(pair_bound(), base == 2 ? PairBound::no : PairBound::certain) << "before the migration";
    ASSERT_TRUE(net.run(driver->migrate_to_newest(alice->uid())).has_value());
    EXPECT_EQ(pair_bound(), PairBound::certain);
  }
  net.set_away(3, true);
  EXPECT_EQ(pair_bound(), PairBound::possible);
}

TEST_F(ClientSplitVotes, that_leave_one_request_are_not_read_as_a_pair) {
  vote(10, {0, 1});
  vote(20, {2});
  announce(net.change({}, FeeSchedule{.base = 2}), 0);
  ASSERT_TRUE(net.run(driver->migrate_to_newest(alice->uid())).has_value());
  EXPECT_EQ(pair_bound(), PairBound::no);
  EXPECT_EQ(next(0), SequenceNumber(0));
}

TEST_F(ClientSplitVotes, wait_for_the_member_that_can_tell_which_may_be_certified) {
  vote(10, {0, 1});
  vote(20, {2});
  net.set_away(3, true);
  announce(net.change({}, FeeSchedule{.base = 2}), 0);
  expect_refused(FailureKind::unavailable, "wait until that validator responds");
  net.set_away(3, false);
  driver = net.driver();
  alice = net.account(*driver, 0);
  pay(*alice);
  EXPECT_EQ(next(0), SequenceNumber(2));
  EXPECT_EQ(received(), 15);
}

// ---- sweeps

struct ClientSweeps : ClientEpochs {
  Uid instance;
  Proof start;

  // A swap among accounts 0 and 1, which account 7 proposes.
  void propose() {
    const auto creator = net.account(*driver, 7);
    const auto started = net.run(creator->start_instance(
        AtomicSwap{}, {{Uid::genesis(0), SequenceNumber(0)}, {Uid::genesis(1), SequenceNumber(0)}}));
    ASSERT_TRUE(started) << started.error().message;
    instance = std::get<StartInstance>(started->request.operation).new_id;
    start = started->proof;
  }
  [[nodiscard]] Outcome<Certificate> lock(AccountDriver& account) {
    return net.run(account.lock_into(instance, SequenceNumber(0), protocol::testing::test_key(9).public_key(), start));
  }
  [[nodiscard]] migration::SweepReport sweep(const crypto::SigningKey* member = nullptr) {
    migration::Sweeper::Options options;
    if (member != nullptr) options.member = *member;
    migration::Sweeper sweeper(*driver, std::move(options));
    return net.run(sweeper.run());
  }
};

TEST_F(ClientSweeps, move_every_account_once) {
  pay(*alice);
  announce(net.change({3}), 0);
  const migration::SweepReport first = sweep();
  EXPECT_EQ(first.moved, net.network.genesis().accounts.size());
  EXPECT_TRUE(first.left.empty() && first.silent.empty());
  EXPECT_EQ(sweep().moved, 0U);
  net.set_away(3, true);
  pay(*alice);
}

TEST_F(ClientSweeps, leave_idle_accounts_which_then_skip_all_changes_of_fees_in_one_step) {
  for (const std::uint64_t base : {2, 3, 4}) {
    announce(net.change({}, FeeSchedule{.base = base}), 0);
    const migration::SweepReport report = sweep();
    EXPECT_TRUE(report.is_swept() && report.moved == 0);
  }
  std::set<Epoch> asked;
  for (const auto& validator : net.validators)
    validator->intercept([&](const Query& query) -> std::optional<Answer> {
      if (const auto* ask = std::get_if<AskStanding>(&query)) asked.insert(ask->epoch);
      return std::nullopt;
    });
  pay(*alice);
  EXPECT_EQ(asked, std::set{Epoch(2)});
}

TEST_F(ClientSweeps, carry_an_open_vote_through_epochs_that_the_other_members_skip) {
  const Request begun = protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 10));
  for (const std::size_t i : {0, 1})
    ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(begun, net.key(0))})));
  for (const std::uint64_t base : {2, 3, 4}) announce(net.change({}, FeeSchedule{.base = base}), 0);
  const migration::SweepReport report = sweep();
  EXPECT_TRUE(report.is_swept() && report.moved == 1 && report.finished == 1);
  for (const std::size_t i : net.committee)
    EXPECT_EQ(net[i].account(alice->uid())->head, hash_of(net.network.id(), begun));
}

TEST_F(ClientSweeps, of_one_listing_migrate_at_all_members_and_sign_elsewhere) {
  propose();
  ASSERT_TRUE(lock(*alice));
  announce(net.change({3}), 0);
  net.run(driver->learn_epochs());
  const crypto::SigningKey& key = net.network.validator_key(1);
  const auto sign = [&](const std::variant<Proposal, AskedTimeout>& statement) {
    const BatchSignature signature = std::visit([&](const auto& it) { return net.network.sign(it, key); }, statement);
    return [](BatchSignature it) -> Task<Result<BatchSignature>> { co_return it; }(signature);
  };
  migration::BatchLinks links(*driver);
  migration::Sweeper own(links, driver->validator(1), {.member = MemberSigner(key.public_key(), sign)});
  const migration::SweepReport report = net.run(own.run());
  EXPECT_TRUE(report.is_swept());
  EXPECT_EQ(report.ended, 1U);
  EXPECT_EQ(sweep().moved, 0U);
}

TEST_F(ClientSweeps, wait_for_openings_in_flight) {
  for (const auto& validator : net.validators) validator->hold_effects(true);
  protocol::testing::Chain parent(net.network, 5);
  ASSERT_TRUE(net.run(driver->execute(net.network.proof(parent.open_child(net.network.account_key(5), Amount(100))))));
  announce(net.change({3}), 0);
  net.executor.after(std::chrono::seconds(8), [&] {
    for (const auto& validator : net.validators) validator->hold_effects(false);
  });
  EXPECT_TRUE(sweep().is_swept());
  net.executor.advance(std::chrono::seconds(10));
  EXPECT_EQ(sweep().moved, 0U);
}

TEST_F(ClientSweeps, end_although_a_member_lists_invented_accounts_without_end) {
  announce(net.change({2}), 0);
  net[3].intercept([](const Query& query) -> std::optional<Answer> {
    const auto* listing = std::get_if<QueryListing>(&query);
    if (listing == nullptr || listing->listing != list_unswept || listing->shard != ShardId(0)) return std::nullopt;
    std::uint64_t number = listing->after ? listing->after->parts().back() + 1 : 0;
    while (shard_of(Uid({0, number})) != listing->shard) ++number;
    return ListingPage{{Uid({0, number})}, Uid({0, number})};
  });
  const migration::SweepReport report = sweep();
  EXPECT_EQ(report.moved, net.network.genesis().accounts.size());
  EXPECT_TRUE(report.left.empty());
  EXPECT_EQ(report.silent, std::vector{net.network.genesis().validators[3].name});
}

TEST_F(ClientSweeps, report_their_progress_and_all_that_remains) {
  propose();
  ASSERT_TRUE(lock(*alice));
  announce(net.change({2}), 0);
  net.set_away(3, true);
  std::vector<double> shares;
  migration::Sweeper sweeper(*driver,
                             {.progress = [&](const migration::SweepReport& it) { shares.push_back(it.share_done); }});
  const migration::SweepReport report = net.run(sweeper.run());
  EXPECT_EQ(report.moved, net.network.genesis().accounts.size() - 1);
  ASSERT_EQ(report.left.size(), 1U);
  EXPECT_TRUE(report.left[0].why.contains("locked into instance")) << report.left[0].why;
  EXPECT_EQ(report.silent, std::vector{net.network.genesis().validators[3].name});
  EXPECT_TRUE(std::ranges::is_sorted(shares) && shares.front() < 0.2 && shares.back() == 1);
  EXPECT_EQ(net.run(sweeper.count())[0], 1U);
}

TEST_F(ClientSweeps, move_accounts_with_split_votes_also_when_nobody_can_tell_more) {
  for (const std::size_t i : {0, 1}) {
    const Request request{first_epoch, alice->uid(), SequenceNumber(0), alice->chain().head,
                          protocol::testing::pay(net.network.uid(1), 10 + i)};
    ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(request, net.key(0))})));
  }
  net.set_away(3, true);
  announce(net.change({3}), 0);
  EXPECT_TRUE(sweep().left.empty());
}

TEST_F(ClientSweeps, end_swaps_that_nobody_decides_and_free_their_accounts) {
  propose();
  ASSERT_TRUE(lock(*alice));
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(true);
  DriverOptions hasty;
  hasty.operation_time_max = std::chrono::seconds(1);
  const auto short_lived = net.driver(hasty);
  const auto half = net.account(*short_lived, 1);
  EXPECT_FALSE(lock(*half)) << "two of four have voted for it";
  for (const std::size_t i : {2, 3}) net[i].refuse_releases(false);

  announce(net.change({3}), 0);
  const migration::SweepReport without = sweep();
  ASSERT_EQ(without.left.size(), 2U);
  for (const auto& left : without.left) EXPECT_NE(left.why.find("is locked into instance 7/0"), std::string::npos);
  const migration::SweepReport with = sweep(&net.network.validator_key(0));
  EXPECT_TRUE(with.left.empty()) << with.left[0].why;
  EXPECT_EQ(with.moved, 2U);
  for (const std::size_t i : {0, 1}) {
    const auto account = net.account(*driver, i);
    if (i == 1) account->restore(*half->pending(), std::nullopt, std::nullopt);
    ASSERT_TRUE(net.run(account->finish_pending())) << "too late to lock anything: it is skipped";
    ASSERT_TRUE(net.run(account->refresh()));
    EXPECT_EQ(account->chain().next, SequenceNumber(1));
    const auto paid = net.run(account->run(protocol::testing::pay(net.network.uid(2), 5)));
    EXPECT_TRUE(paid.has_value()) << paid.error().message;
  }
}

// Of an open, a locked, a bound and a closed account.
struct ClientFalseClosings : ClientSweeps,
                             ::testing::WithParamInterface<std::tuple<std::uint64_t, std::vector<std::size_t>>> {};

TEST_P(ClientFalseClosings, fail_no_sweep) {
  const auto& [claimed, replaced] = GetParam();
  propose();
  ASSERT_TRUE(lock(*alice));
  const Request begun = protocol::testing::Chain(net.network, 2).next(protocol::testing::pay(net.network.uid(1), 9));
  for (const std::size_t i : {0, 1}) (void)net[i].answer(SubmitOrder{net.network.order(begun, net.key(2))});
  const auto leaving = net.account(*driver, 4);
  pay(*leaving);
  ASSERT_TRUE(net.run(leaving->run(CloseAccount{})));
  net[3].intercept([&](const Query& query) -> std::optional<Answer> {
    if (!std::holds_alternative<AskStanding>(query)) return std::nullopt;
    return Refused{AccountClosed{SequenceNumber(claimed), {}}};
  });
  announce(net.change(replaced), 0);
  EXPECT_EQ(net.run(driver->migrate_to_newest(leaving->uid())), 4U);
  EXPECT_FALSE(net.run(driver->migrate_to_newest(alice->uid()))) << "it is locked";
  const migration::SweepReport report = sweep(&net.network.validator_key(0));
  EXPECT_TRUE(report.left.empty()) << report.left[0].account.text() << ": " << report.left[0].why;
  EXPECT_TRUE(report.unfinished.empty() && report.lagging.empty() && report.stuck.empty());
}

INSTANTIATE_TEST_SUITE_P(ClientSweeps, ClientFalseClosings,
                         ::testing::Combine(::testing::Values(0, 1, 1000),
                                            ::testing::Values(std::vector<std::size_t>{}, std::vector<std::size_t>{3},
                                                              std::vector<std::size_t>{1, 2})));

TEST_F(ClientSweeps, a_wallet_pays_again_after_another_copy_has_ended_its_lock) {
  propose();
  const auto locked = lock(*alice);
  ASSERT_TRUE(locked);
  const crypto::SigningKey delegate = protocol::testing::test_key(9);
  InstanceDriver instances(*driver);
  const auto view = net.run(instances.drive(instance, {{alice->uid(), &delegate}}, {*locked}, DesiredDecision::abort,
                                            std::chrono::seconds(60)));
  EXPECT_EQ(net.run(instances.execute_all(view.value(), std::chrono::seconds(10))), 1U);
  pay(*alice);
  EXPECT_EQ(next(0), SequenceNumber(2));
}

TEST_F(ClientSweeps, end_swaps_whose_locks_got_votes_before_validators_knew_epochs) {
  for (std::size_t i = 0; i < 4; ++i) net[i].set_early(true);
  propose();
  const auto locked = lock(*alice);
  ASSERT_TRUE(locked);
  InstanceDriver instances(*driver);
  ASSERT_TRUE(net.run(instances.show_locks(instance, {*locked})));
  const auto bob = net.account(*driver, 2);
  for (const std::size_t i : {0, 1}) {
    const Request begun{first_epoch, bob->uid(), SequenceNumber(0), bob->chain().head,
                        protocol::testing::pay(net.network.uid(1), 10)};
    ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(begun, net.key(2))})));
  }
  for (std::size_t i = 0; i < 4; ++i) net[i].set_early(false);
  announce(net.change({}, FeeSchedule{.base = 2}), 0);
  const migration::SweepReport report = sweep(&net.network.validator_key(0));
  ASSERT_EQ(report.left.size(), 1U);
  EXPECT_EQ(report.left[0].account, bob->uid());
  EXPECT_NE(report.left[0].why.find("only the owner can finish it"), std::string::npos) << report.left[0].why;
  EXPECT_EQ(report.ended, 1U);
  EXPECT_EQ(next(0), SequenceNumber(1));

  pay(*bob);
  EXPECT_TRUE(sweep().left.empty());
}

// Account 7 gets a swap's start certified and executes it nowhere; account 0 locks with that certificate.
struct ClientWithheldStarts : ClientSweeps {
  void withhold_and_lock(const std::vector<std::size_t>& voters) {
    const Request starting =
        protocol::testing::Chain(net.network, 7)
            .next(protocol::testing::start_instance(
                Uid({7, 0}), {{Uid::genesis(0), SequenceNumber(0)}, {Uid::genesis(1), SequenceNumber(0)}}));
    for (const std::size_t i : voters)
      ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(starting, net.key(7))})));
    instance = Uid({7, 0});
    start = net.network.proof(starting, {0, 1, 3});
    ASSERT_TRUE(lock(*alice));
  }
  void expect_swept() {
    const migration::SweepReport report = sweep(&net.network.validator_key(0));
    EXPECT_TRUE(report.left.empty()) << report.left[0].why;
    EXPECT_TRUE(report.unfinished.empty() && report.stuck.empty());
    EXPECT_EQ(report.ended, 1U);
    EXPECT_EQ(next(0), SequenceNumber(1));
  }
};

TEST_F(ClientWithheldStarts, block_no_sweep) {
  withhold_and_lock({0, 1, 2, 3});
  announce(net.change({2, 3}), 0);
  expect_swept();
}

TEST_F(ClientWithheldStarts, block_no_sweep_when_the_creator_is_bound_to_a_pair) {
  const Request other = protocol::testing::Chain(net.network, 7).next(Skip{});
  ASSERT_TRUE(std::holds_alternative<Voted>(*net[2].answer(SubmitOrder{net.network.order(other, net.key(7))})));
  withhold_and_lock({0, 1, 3});
  net.set_away(3, true);
  announce(net.change({3}), 0);
  expect_swept();
}

TEST_F(ClientSweeps, finish_the_request_that_binds_an_account) {
  const Request begun = protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 10));
  for (const std::size_t i : {0, 1})
    ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(begun, net.key(0))})));
  announce(net.change({3}), 0);
  EXPECT_EQ(sweep().finished, 1U);
  for (const std::size_t i : net.committee)
    EXPECT_EQ(net[i].account(alice->uid())->head, hash_of(net.network.id(), begun));
}

TEST_F(ClientSweeps, name_accounts_that_are_bound_to_a_pair_and_still_end) {
  for (const std::size_t i : {0, 1, 2, 3}) {
    const Request begun =
        protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 10 + i / 2));
    ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(SubmitOrder{net.network.order(begun, net.key(0))})));
  }
  announce(net.change({3}), 0);
  const migration::SweepReport report = sweep();
  EXPECT_TRUE(report.left.empty() && report.unfinished.empty());
  ASSERT_EQ(report.stuck.size(), 1U);
  EXPECT_EQ(report.stuck[0].account, alice->uid());
}

TEST_F(ClientSweeps, end_although_an_owner_splits_the_votes_against_a_bound_request) {
  const auto order = [&](std::uint64_t amount) {
    const Request request =
        protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), amount));
    return SubmitOrder{net.network.order(request, net.key(0))};
  };
  (void)net[0].answer(order(10));
  const Adoption decision = net.change({}, FeeSchedule{.base = 2});
  ShowStandings shown{.account = alice->uid(), .standings = {}};
  for (const std::size_t i : {0, 1, 2, 3}) {
    announce(decision, i);
    shown.standings.push_back(std::get<SignedStanding>(*net[i].answer(AskStanding{alice->uid(), first_epoch, {}})));
  }
  for (const std::size_t i : {3, 2, 1, 0}) {
    if (i == 1) shown.standings.pop_back();  // binds the other two
    (void)net[i].answer(shown);
    ASSERT_TRUE(std::holds_alternative<Voted>(*net[i].answer(order(i < 2 ? 10 : 10 + i))));
  }
  const migration::SweepReport report = sweep();
  EXPECT_TRUE(report.left.empty() && report.unfinished.empty());
  EXPECT_EQ(report.stuck.size(), 1U);
}

// Votes 1 + 1, and a stranger shows three of the four standings first.
struct ClientNarrowing : ClientSweeps {
  ClientNarrowing() {
    for (const std::size_t i : {0, 1}) {
      const Request begun =
          protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 10 + i));
      (void)net[i].answer(SubmitOrder{net.network.order(begun, net.key(0))});
    }
    const Adoption decision = net.change({}, FeeSchedule{.base = 2});
    ShowStandings three{.account = alice->uid(), .standings = {}};
    for (const std::size_t i : {0, 1, 2, 3}) announce(decision, i);
    for (const std::size_t i : {0, 1, 2})
      three.standings.push_back(std::get<SignedStanding>(*net[i].answer(AskStanding{alice->uid(), first_epoch, {}})));
    for (const std::size_t i : {0, 1, 2, 3})
      EXPECT_TRUE(std::get<SignedAccountState>(*net[i].answer(three)).state.pending);
  }
};

TEST_F(ClientNarrowing, frees_the_account_of_a_wallet) {
  pay(*alice);
  EXPECT_EQ(next(0), SequenceNumber(1));
}

TEST_F(ClientNarrowing, is_done_by_a_sweep_for_owners_who_are_away) {
  const migration::SweepReport report = sweep();
  EXPECT_TRUE(report.stuck.empty() && report.unfinished.empty());
  EXPECT_EQ(next(0), SequenceNumber(0)) << "neither order can have a certificate";
  for (const std::size_t i : {0, 1, 2, 3}) EXPECT_FALSE(net[i].account(alice->uid())->pending);
}

TEST_F(ClientSweeps, name_the_outgoing_member_that_can_free_an_account) {
  for (const std::size_t i : {0, 1}) {
    const Request begun =
        protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 10 + i));
    (void)net[i].answer(SubmitOrder{net.network.order(begun, net.key(0))});
  }
  net.set_away(3, true);
  announce(net.change({3}), 0);
  const migration::SweepReport without = sweep();
  EXPECT_EQ(without.awaited, std::set{ValidatorIndex(3)});
  ASSERT_EQ(without.stuck.size(), 1U);
  EXPECT_NE(without.stuck[0].why.find(net.network.genesis().validators[3].name), std::string::npos);
  net.set_away(3, false);
  net.executor.advance(std::chrono::seconds(10));  // the client reconnects
  const migration::SweepReport with = sweep();
  EXPECT_TRUE(with.stuck.empty() && with.awaited.empty());
}

// Votes 2 + 1. One honest validator keeps a pair, because a Byzantine one has stopped showing its standing, and voting.
TEST_F(ClientSweeps, report_a_request_that_a_pair_and_a_withheld_vote_block_as_stuck) {
  for (const std::size_t i : {0, 1, 2}) {
    const Request begun =
        protocol::testing::Chain(net.network, 0).next(protocol::testing::pay(net.network.uid(1), 10 + i / 2));
    (void)net[i].answer(SubmitOrder{net.network.order(begun, net.key(0))});
  }
  const Adoption decision = net.change({}, FeeSchedule{.base = 2});
  ShowStandings shown{.account = alice->uid(), .standings = {}};
  for (const std::size_t i : {0, 1, 2, 3}) {
    announce(decision, i);
    shown.standings.push_back(std::get<SignedStanding>(*net[i].answer(AskStanding{alice->uid(), first_epoch, {}})));
  }
  for (const std::size_t i : {0, 1}) (void)net[i].answer(shown);
  shown.standings.pop_back();
  (void)net[2].answer(shown);
  net[3].set_fault(Fault::silent);
  const migration::SweepReport report = sweep();
  EXPECT_TRUE(report.left.empty() && report.unfinished.empty());
  ASSERT_EQ(report.stuck.size(), 1U);
  EXPECT_NE(report.stuck[0].why.find(net.network.genesis().validators[3].name), std::string::npos);
}

TEST_F(ClientNarrowing, before_a_draft_names_validators_that_do_not_list_bound_accounts) {
  net[2].set_fault(Fault::garbage);
  migration::Sweeper sweeper(*driver, {});
  EXPECT_EQ(net.run(sweeper.settle_bounds()).silent, std::vector{net.network.genesis().validators[2].name});
}

TEST_F(ClientEpochs, a_new_account_first_signs_for_the_epoch_that_opened_it) {
  const auto stale = net.driver();
  ASSERT_TRUE(net.run(stale->query_account(alice->uid())));
  announce(net.change({}, FeeSchedule{.base = 9}), 0);
  const auto opened = net.run(alice->open(net.key(3).public_key(), Amount(1000)));
  ASSERT_TRUE(opened);
  AccountDriver child(*stale,
                      {.account = alice->uid().child(SequenceNumber(0)),
                       .owner = net.key(3).public_key(),
                       .head = hash_of(net.network.id(), opened->request),
                       .balance = 1000,
                       .synced = true},
                      net.key(3));
  pay(child);
  EXPECT_EQ(child.chain().balance, 1000 - 5 - 4 * 9);
}

// ---- validators that come in when the first committee is gone

struct ClientNewcomers : ClientSweeps {
  const Uid closed = Uid::genesis(5);

  // Account 5 pays and closes, and so does an account that it has opened.
  ClientNewcomers() {
    for (int i = 0; i < 6; ++i) pay(*alice);
    protocol::testing::Chain parent(net.network, 5);
    const Request opening = parent.open_child(net.network.account_key(5), Amount(100));
    protocol::testing::Chain child = parent.child_of(opening, net.network.account_key(5));
    for (const Request& request : {opening, parent.next(CloseAccount{}),
                                   child.next(protocol::testing::pay(Uid::genesis(1), 7)), child.next(CloseAccount{})})
      EXPECT_TRUE(net.run(driver->execute(net.network.proof(request))));
    change({0, 1});
  }
  void change(const std::vector<std::size_t>& replaced) {
    const std::vector<std::size_t> before = net.committee;
    announce(net.change(replaced), 3);
    const migration::SweepReport report = sweep();
    EXPECT_TRUE(report.left.empty() && report.lagging.empty() && report.silent.empty());
    for (const std::size_t index : replaced) net.set_away(before[index], true);
  }
  [[nodiscard]] Answer forge_at(std::size_t validator, const Uid& account) {
    protocol::testing::Chain victim(net.network, account.parts().front());
    return *net[validator].answer(SubmitProof{victim.proof(protocol::testing::pay(Uid::genesis(7), 999))});
  }
};

TEST_F(ClientNewcomers, learn_the_past_by_a_sweep_that_of_closed_accounts_too) {
  change({2});
  TestValidator& newcomer = net[net.committee[2]];
  EXPECT_TRUE(newcomer.account(closed)->closed);
  EXPECT_EQ(newcomer.digests(), net[3].digests());
}

TEST_F(ClientNewcomers, take_no_payment_that_only_retired_keys_speak_of) {
  const Adoption decision = net.change({2});
  const std::size_t newcomer = net.committee[2];
  ShowEpochs all;
  all.decisions.assign(net.network.network().epochs->decisions().begin(),
                       net.network.network().epochs->decisions().end());
  ASSERT_TRUE(std::holds_alternative<KnownEpochs>(*net[newcomer].answer(all)));
  EXPECT_EQ(std::get<Refused>(forge_at(newcomer, alice->uid())).why, Refusal(TestimonyNeeded{Epoch(1)}));
  announce(decision, 3);
  protocol::testing::Chain victim(net.network, 6);
  const Proof forged = victim.proof(protocol::testing::pay(Uid::genesis(7), 999));
  EXPECT_EQ(net.run(driver->gather_testimonies(forged, Epoch(1))).error().kind, FailureKind::not_found);
  EXPECT_FALSE(net.run(driver->execute(forged)));
  EXPECT_EQ(net[newcomer].account(Uid::genesis(7))->balance, 1'000'000);

  net.set_away(3, true);  // so that the new one is needed
  pay(*alice);
  EXPECT_EQ(next(newcomer), SequenceNumber(7));
}

TEST_F(ClientNewcomers, and_wallets_believe_no_liar_who_has_the_retired_keys) {
  protocol::testing::Chain victim(net.network, 6);
  net[3].pretend(victim.proof(protocol::testing::pay(Uid::genesis(7), 999)));
  const auto credit =
      net.run(driver->certify_credit(Uid::genesis(7), {victim.account(), SequenceNumber(0), Amount(999)}));
  ASSERT_FALSE(credit);
  EXPECT_EQ(credit.error().kind, FailureKind::not_found);
  EXPECT_EQ(net.run(driver->fetch_executed(alice->uid(), SequenceNumber(0), SequenceNumber(6)))->size(), 6U);
}

TEST_F(ClientNewcomers, are_brought_level_before_they_have_a_seat) {
  (void)net.change({2});  // only the test knows
  TestValidator& newcomer = net[net.committee[2]];
  RootCaches caches = protocol::testing::test_caches();
  ValidatorConnection connection(net.executor, *net.transport, net.network.network().newest(), caches,
                                 ValidatorIndex(2), newcomer.address());
  ShowEpochs first;
  first.decisions.push_back(net.network.network().epochs->decisions().front());
  ASSERT_TRUE(std::holds_alternative<KnownEpochs>(*newcomer.answer(first)));
  net[3].set_fault(Fault::bad_signature);
  const MonotonicTime began = net.executor.now();
  migration::BatchLinks links(*driver);
  migration::AdvancedAccounts advanced;
  migration::Lag lag(links, connection, {.accounts_per_second = 0.5, .settle_time = {}, .advanced = &advanced});
  const auto level = net.run(lag.become_level());
  ASSERT_TRUE(level) << level.error().message;
  EXPECT_EQ(advanced.count(), 3U);
  EXPECT_GE(net.executor.now() - began, std::chrono::seconds(4));
  EXPECT_EQ(newcomer.digests(), net[3].digests());
  ASSERT_TRUE(net.run(lag.become_level()));
  EXPECT_EQ(advanced.count(), 3U);
}

TEST_F(ClientNewcomers, that_were_deceived_before_they_knew_the_epochs_are_found_out) {
  (void)net.change({2});
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(forge_at(net.committee[2], Uid::genesis(6))));
  RootCaches caches = protocol::testing::test_caches();
  ValidatorConnection connection(net.executor, *net.transport, net.network.network().newest(), caches,
                                 ValidatorIndex(2), net[net.committee[2]].address());
  migration::BatchLinks links(*driver);
  migration::Lag lag(links, connection, {});
  const auto level = net.run(lag.become_level());
  ASSERT_FALSE(level);
  EXPECT_EQ(level.error().kind, ErrorKind::refused);
  EXPECT_TRUE(level.error().message.contains("account 6 ") && level.error().message.contains("empty store"));
}

// ---- swaps that were decided by a committee of which half has stopped since

struct ClientOldSwaps : ClientSweeps {
  const crypto::SigningKey delegate = protocol::testing::test_key(9);

  Certificate decide_and_move_on(DesiredDecision desired) {
    propose();
    const auto bob = net.account(*driver, 1);
    const std::vector<Certificate> locks{lock(*alice).value(), lock(*bob).value()};
    InstanceDriver instances(*driver);
    const auto view =
        net.run(instances.drive(instance, {{alice->uid(), &delegate}}, locks, desired, std::chrono::seconds(60)));
    EXPECT_EQ(net.run(instances.execute_all(view.value(), std::chrono::seconds(10))), 2U);
    announce(net.change({0, 1}), 3);
    EXPECT_TRUE(sweep().left.empty());
    for (const std::size_t old : {0, 1}) net.set_away(old, true);
    return *view->decided;
  }
  [[nodiscard]] std::optional<Decision> told() {
    InstanceDriver instances(*driver);
    const auto view = net.run(instances.query(instance));
    return view ? view->decision() : std::nullopt;
  }
  void lie(const Decision& decision, const std::vector<Request>& requests) {
    Commit commit{first_epoch, {first_epoch, instance, Round(0), decision}, {}};
    commit.requests.assign(requests.begin(), requests.end());
    net[2].pretend(net.network.certificate(Value{commit}));
    net[3].set_fault(Fault::secretive);
  }
};

TEST_F(ClientOldSwaps, are_known_by_what_their_accounts_did) {
  decide_and_move_on(DesiredDecision::confirm);
  EXPECT_EQ(told(), Decision(Confirmed{}));
  for (const std::size_t stayed : {2, 3}) net[stayed].set_fault(Fault::secretive);
  EXPECT_EQ(told(), Decision(Confirmed{}));
}

TEST_F(ClientOldSwaps, are_not_aborted_by_old_keys) {
  decide_and_move_on(DesiredDecision::confirm);
  lie(Aborted{}, {});
  EXPECT_EQ(told(), Decision(Confirmed{}));
}

TEST_F(ClientOldSwaps, are_not_confirmed_by_old_keys_with_requests_that_were_executed) {
  decide_and_move_on(DesiredDecision::abort);
  lie(Confirmed{},
      {protocol::testing::Chain(net.network, 0).next(Skip{}), protocol::testing::Chain(net.network, 1).next(Skip{})});
  EXPECT_EQ(told(), Decision(Aborted{}));
}

}  // namespace
}  // namespace zef::client::testing
