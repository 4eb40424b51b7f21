// Races for one sequence number, in which no copy of a key, no client without a key and no late payout may freeze the account.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/testing/local_network.h"
#include "migration/sweeper.h"
#include "protocol/group.h"
#include "protocol/refusal_prefixes.h"
#include "protocol/testing/test_attempt.h"

namespace zef::client::testing {
namespace {

using protocol::testing::TestAttempt;
using namespace std::chrono_literals;

struct RivalOrders : ::testing::Test {
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::unique_ptr<AccountDriver> wallet = net.account(*driver, 0);
  const Uid payer = Uid::genesis(0);
  const Uid payee = Uid::genesis(1);

  RequestOrder order(Operation operation, Epoch epoch = first_epoch) {
    return net.network.order({epoch, payer, SequenceNumber(0), wallet->chain().head, std::move(operation)}, net.key(0));
  }
  RequestOrder transfer(std::uint64_t amount, Epoch epoch = first_epoch) {
    return order(protocol::testing::pay(payee, amount), epoch);
  }
  RequestOrder new_lock() {
    const Completed started =
        net.run(net.account(*driver, 2)->start_instance(AtomicSwap{}, {{payer, {}}, {payee, {}}})).value();
    RequestOrder lock =
        order(LockInto{std::get<StartInstance>(started.request.operation).new_id, net.key(0).public_key()});
    lock.proof = started.proof;
    return lock;
  }
  void vote(std::size_t position, const RequestOrder& order) {
    EXPECT_TRUE(std::holds_alternative<Voted>(net[position].answer(SubmitOrder{order}).value()));
  }
  Outcome<Completed> pay(std::uint64_t amount) { return net.run(wallet->transfer(to(payee, amount))); }
  Balance received() { return net.run(driver->query_account(payee)).value().balance - 1'000'000; }
  migration::SweepReport change_epoch(const std::vector<std::size_t>& replaced = {},
                                      migration::Sweeper::Options options = {}) {
    const ShowEpochs shown{{net.change(replaced)}};
    for (const auto& validator : net.validators) (void)validator->answer(shown);
    migration::Sweeper sweeper(*driver, std::move(options));
    return net.run(sweeper.run());
  }
  // A copy's attempt at the first number.
  TestAttempt attempt(std::uint64_t amount, std::uint32_t round) {
    return {net.network, transfer(amount).request, net.key(0), round, static_cast<std::uint8_t>(amount)};
  }
  void prepare(const TestAttempt& attempt, const std::vector<std::size_t>& validators) {
    net.executor.advance(2s);
    for (const std::size_t i : validators)
      EXPECT_TRUE(std::holds_alternative<SignedRoundVote>(net[i].answer(SubmitAttempt{attempt.order, {}}).value()));
  }
  void lock(const TestAttempt& attempt, const std::vector<std::size_t>& validators) {
    for (const std::size_t i : validators)
      EXPECT_FALSE(std::holds_alternative<Refused>(net[i].answer(SubmitRelease{attempt.release()}).value()));
  }
  // A credit that the first two validators have yet to apply, and that no client can deliver: like a fee total.
  void credit_late() {
    for (const std::size_t position : {0, 1}) net[position].hold_effects(true);
    ASSERT_TRUE(net.run(net.account(*driver, 2)->transfer(to(payer, 500'000))));
  }
};

TEST_F(RivalOrders, a_later_round_replaces_split_prepare_votes) {
  prepare(attempt(100, 0), {0, 1});
  prepare(attempt(200, 0), {2, 3});
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(0));
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, a_lock_that_may_be_certified_is_completed_first) {
  lock(attempt(100, 0), {0, 1});
  prepare(attempt(200, 3), {2, 3});  // so the lock cannot simply be resent
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(1));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, the_highest_of_three_locks_wins) {
  for (std::uint32_t i = 0; i < 3; ++i) lock(attempt(100 * (i + 1), i), {i});
  net[3].set_fault(Fault::silent);
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 305);
}

TEST_F(RivalOrders, a_wallet_that_helps_with_an_equal_request_has_not_paid) {
  lock(attempt(100, 0), {0, 1});
  prepare(attempt(200, 3), {2, 3});
  const Operation untagged = attempt(100, 0).order.order.request.operation;
  EXPECT_EQ(net.run(wallet->run(untagged)).value().request.sequence_number, SequenceNumber(1));
  EXPECT_EQ(received(), 200);
}

TEST_F(RivalOrders, a_faulty_validator_cannot_invent_a_lock_or_use_up_the_rounds) {
  prepare(attempt(100, 0), {0});
  Release invented = attempt(9000, 0).release();
  invented.certificate.votes.pop_back();
  net[3].refuse<SubmitAttempt>(Contended{Round(UINT32_MAX - 1), invented, {}});
  const MonotonicTime began = net.executor.now();
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 5);
  EXPECT_LT(net.executor.now() - began, 1s);
}

TEST_F(RivalOrders, a_hundred_refused_payments_do_not_delay_the_next_one) {
  const auto refuse = []() -> Task<Outcome<void>> { co_return failed(FailureKind::closed, "the recipient is closed"); };
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(net.run(wallet->transfer(to(payee, 100), refuse)).error().kind, FailureKind::closed);
    net.executor.advance(10ms);
  }
  for (const auto& validator : net.validators) EXPECT_TRUE(validator->seen_orders().empty());
  const MonotonicTime began = net.executor.now();
  ASSERT_TRUE(pay(5));
  EXPECT_LT(net.executor.now() - began, 300ms);
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, a_payment_that_fails_before_its_release_is_never_paid) {
  for (const std::size_t i : {2, 3}) net[i].refuse<SubmitAttempt>(Unavailable{});
  EXPECT_EQ(pay(100).error().kind, FailureKind::unavailable);
  EXPECT_FALSE(wallet->pending());
  for (const std::size_t i : {2, 3}) net[i].intercept(nullptr);
  EXPECT_EQ(change_epoch().finished, 0U);
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, a_released_payment_that_is_refused_for_now_is_reported_as_pending) {
  for (const Refusal& refusal :
       std::vector<Refusal>{InsufficientFunds{0, 1}, InactiveAccount{payer}, InvalidOwner{}, WrongEpoch{first_epoch}}) {
    for (const std::size_t i : {2, 3}) net[i].refuse<SubmitRelease>(refusal);
    const auto paid = pay(5);
    ASSERT_FALSE(paid);
    EXPECT_EQ(paid.error().kind, FailureKind::unavailable) << describe(refusal);
  }
  net[2].intercept(nullptr);
  EXPECT_TRUE(net.run(wallet->finish_pending()));
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, a_skip_cancels_the_own_release_unless_it_may_be_certified) {
  for (const std::size_t refusing : {3, 2}) {
    const SequenceNumber number = wallet->chain().next;
    for (std::size_t i = 0; i < refusing; ++i) net[i].refuse<SubmitRelease>(Unavailable{});
    ASSERT_FALSE(pay(100));
    for (const auto& validator : net.validators) validator->intercept(nullptr);
    EXPECT_EQ(net.run(wallet->skip(number)).has_value(), refusing == 3);
    EXPECT_FALSE(wallet->pending());
    EXPECT_EQ(received(), refusing == 3 ? 0 : 100);
  }
}

TEST_F(RivalOrders, a_sweep_completes_an_inherited_lock) {
  lock(attempt(100, 2), {0, 1});
  EXPECT_EQ(change_epoch({0}).finished, 1U);
  EXPECT_EQ(received(), 100);
}

TEST_F(RivalOrders, a_sweep_completes_an_inherited_lock_although_one_member_has_executed_it) {
  const Release release = attempt(100, 0).release();
  Certificate withheld{{Confirm{release.request()}}, {}};
  for (const std::size_t voter : {0, 1, 2}) {
    const Vote vote = std::get<Voted>(net[voter].answer(SubmitRelease{release}).value()).vote;
    withheld.votes.emplace_back(vote.validator, vote.signature);
  }
  for (const auto& validator : net.validators) validator->refuse<SubmitAttempt>(Unavailable{});
  ASSERT_EQ(change_epoch({2}).finished, 0U);
  for (const auto& validator : net.validators) validator->intercept(nullptr);
  // After the next change, no other member trusts this certificate (E11).
  ASSERT_TRUE(
      std::holds_alternative<SignedAccountState>(net[0].answer(SubmitProof{{payer, {}, withheld, {}}}).value()));
  (void)change_epoch();
  EXPECT_EQ(received(), 100);
}

TEST_F(RivalOrders, a_sweep_completes_an_inherited_lock_although_a_late_standing_has_a_higher_one) {
  lock(attempt(100, 2), {1, 2, 3});
  lock(attempt(200, 3), {0});
  const ShowEpochs shown{{net.change({0})}};
  for (const auto& validator : net.validators) (void)validator->answer(shown);
  net.run(driver->learn_epochs());
  net[0].refuse<AskStanding>(Unavailable{});
  ASSERT_TRUE(net.run(driver->migrate_to_newest(payer)));
  net[0].intercept(nullptr);
  EXPECT_TRUE(net.run(driver->finish_bound(payer)).value());
  EXPECT_EQ(received(), 100);
}

TEST_F(RivalOrders, an_attempt_at_one_member_does_not_hold_up_the_sweep_while_another_is_silent) {
  for (const std::size_t voter : {0, 1, 2}) vote(voter, transfer(100));
  net.set_away(3, true);
  const ShowEpochs shown{{net.change({})}};
  for (const auto& validator : net.validators) (void)validator->answer(shown);
  net.run(driver->learn_epochs());
  ASSERT_TRUE(net.run(driver->migrate_to_newest(payer)));
  prepare(attempt(100, 0), {0});
  migration::Sweeper sweeper(*driver, {});
  EXPECT_TRUE(net.run(sweeper.run()).unfinished.empty());
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(1));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, a_wallet_completes_an_inherited_lock_before_the_sweep) {
  lock(attempt(100, 0), {0, 1});
  const ShowEpochs shown{{net.change({0, 1})}};
  for (const auto& validator : net.validators) (void)validator->answer(shown);
  net.run(driver->learn_epochs());
  EXPECT_EQ(pay(5).value().request.epoch, Epoch(1));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, a_sweep_ends_the_instance_of_a_contended_lock) {
  const RequestOrder order = new_lock();
  TestAttempt locking(net.network, order.request, net.key(0), 1);
  locking.order.order.proof = order.proof;
  lock(locking, {0, 1});
  const migration::SweepReport report = change_epoch({}, {.member = net.network.validator_key(0)});
  EXPECT_EQ(report.ended, 1U);
  EXPECT_TRUE(report.left.empty() && report.stuck.empty() && report.unfinished.empty());
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(1));
}

TEST_F(RivalOrders, a_lock_that_an_absent_member_holds_is_ended_after_several_changes_of_fees) {
  const RequestOrder order = new_lock();
  TestAttempt locking(net.network, order.request, net.key(0), 1);
  locking.order.order.proof = order.proof;
  lock(locking, {3});
  net.set_away(3, true);
  for (int change = 0; change < 2; ++change) EXPECT_EQ(change_epoch().moved, 0U);
  net.set_away(3, false);
  net.set_away(1, true);
  net.executor.advance(2min);
  migration::Sweeper sweeper(*driver, {.member = net.network.validator_key(3)});
  const migration::SweepReport report = net.run(sweeper.run());
  EXPECT_EQ(report.ended, 1U) << (report.left.empty() ? "" : report.left[0].why);
  EXPECT_TRUE(report.left.empty() && report.stuck.empty() && report.unfinished.empty());
  const auto paid = pay(5);
  EXPECT_TRUE(paid) << paid.error().message;
}

TEST_F(RivalOrders, validators_without_rounds_are_named_as_the_cause) {
  net[0].refuse<SubmitAttempt>(Malformed{"unknown variant"});
  net[1].refuse<SubmitAttempt>(NotSupportedYet{});
  EXPECT_TRUE(pay(5).error().message.contains("zef store upgrade"));
}

const Refusal lost_votes = Unavailable{std::string(permanent_refusal_prefix) + "it has lost votes"};

TEST_F(RivalOrders, retries_during_an_outage_open_no_round) {
  net[3].set_fault(Fault::silent);
  for (const Refusal& why : {lost_votes, Refusal(Malformed{}), Refusal(Unavailable{})}) {
    net[2].refuse<SubmitAttempt>(why);
    for (int i = 0; i < 2; ++i) EXPECT_THAT(pay(5).error().message, ::testing::HasSubstr("no quorum"));
    const Answer answer = net[0].answer(SubmitAttempt{attempt(100, 0).order, {}}).value();
    ASSERT_EQ(std::get<Contended>(std::get<Refused>(answer).why).round, Round(0));
  }
  net[3].set_fault(Fault::none);
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 5);
}

TEST(SpoiltRound, is_left_with_a_slow_validator_whatever_a_faulty_one_answers) {
  const std::vector<std::variant<Fault, Refusal>> faults{
      Fault::silent,     Fault::garbage, Fault::bad_signature,   lost_votes,
      Malformed{},       Contended{},    Overloaded{UINT32_MAX}, InsufficientFunds{},
      InactiveAccount{}, InvalidOwner{}, Unavailable{},          PreviousRequestPending{}};
  for (std::size_t i = 0; i < faults.size(); ++i) {
    LocalNetwork net;
    const auto driver = net.driver();
    const Request request = protocol::testing::Chain(net.network, 0).next(Skip{});
    (void)net[0].answer(SubmitAttempt{TestAttempt(net.network, request, net.key(0), 0, 1).order, {}});
    net[2].set_delays([] { return Duration(900ms); });
    if (const auto* fault = std::get_if<Fault>(&faults[i]))
      net[3].set_fault(*fault);
    else
      net[3].refuse<SubmitAttempt>(std::get<Refusal>(faults[i]));
    const auto paid = net.run(net.account(*driver, 0)->transfer(to(Uid::genesis(1), 5)));
    EXPECT_TRUE(paid) << i << ": " << paid.error().message;
  }
}

TEST_F(RivalOrders, a_sole_signer_continues_with_attempts_if_its_fast_order_is_refused) {
  prepare(attempt(100, 0), {0});
  net[3].set_fault(Fault::silent);
  wallet = net.account(*driver, 0, nullptr, {.sole_signer = true});
  const MonotonicTime began = net.executor.now();
  ASSERT_TRUE(pay(5));
  EXPECT_LT(net.executor.now() - began, 1s);
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, a_restored_sole_signer_signs_no_fast_order_beside_its_earlier_one) {
  for (const std::size_t i : {0, 1}) vote(i, transfer(100));
  wallet = net.account(*driver, 0, nullptr, {.sole_signer = true});
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, nothing_is_released_until_a_quorum_has_the_funds) {
  credit_late();
  EXPECT_EQ(pay(1'200'000).error().kind, FailureKind::insufficient_funds);
  EXPECT_FALSE(wallet->pending());
  net.executor.after(std::chrono::seconds(20), [this] { net[0].hold_effects(false); });
  const auto paid = pay(1'200'000);
  EXPECT_TRUE(paid) << paid.error().message;
}

TEST_F(RivalOrders, a_slow_validator_outvotes_one_that_denies_the_funds) {
  ASSERT_TRUE(pay(1));
  net[0].set_fault(Fault::old_states);
  net[1].set_delays([] { return Duration(std::chrono::milliseconds(700)); });
  EXPECT_TRUE(pay(5));
}

TEST_F(RivalOrders, a_wallet_completes_one_of_two_abandoned_transfers_first) {
  vote(1, transfer(100));
  vote(3, transfer(200));
  ASSERT_TRUE(pay(5));
  EXPECT_TRUE((std::set<Balance>{105, 205}.contains(received())));
}

TEST_F(RivalOrders, a_wallet_whose_own_order_cannot_win_completes_an_abandoned_one) {
  vote(0, transfer(100));
  vote(1, transfer(200));
  wallet->restore(transfer(5), std::nullopt, std::nullopt);
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(1));
}

TEST_F(RivalOrders, a_wallet_adds_no_vote_to_an_order_that_cannot_win) {
  for (const std::size_t position : {1, 2, 3}) vote(position, transfer(100 * position));
  EXPECT_FALSE(pay(5));
  EXPECT_TRUE(net[0].voted().empty());
}

TEST_F(RivalOrders, an_invented_rival_and_a_slow_validator_only_delay_a_payment) {
  net[3].set_delays([] { return Duration(900ms); });
  net[0].refuse<SubmitAttempt>(Contended{Round(0), {}, {transfer(2'000'000)}});
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, split_fast_votes_are_reported_and_end_with_the_epoch) {
  for (const std::size_t position : {1, 2, 3}) vote(position, transfer(100 * position));
  EXPECT_TRUE(pay(5).error().message.contains("is stuck"));
  change_epoch();
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, an_abandoned_transfer_to_a_closed_account_is_completed_by_neither_wallet_nor_sweep) {
  const Operation burning = protocol::testing::pay(Uid::genesis(2), 100);
  vote(0, order(burning));
  ASSERT_TRUE(net.run(net.account(*driver, 2)->run(CloseAccount{})));
  EXPECT_EQ(change_epoch().finished, 0U);
  vote(0, order(burning, Epoch(1)));
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(0));
}

TEST_F(RivalOrders, a_wallet_finishes_and_pays_although_all_validators_are_distant) {
  for (const std::size_t position : {0, 1, 2}) vote(position, transfer(100));
  for (const auto& validator : net.validators)
    validator->set_delays([] { return Duration(std::chrono::milliseconds(1200)); });
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, a_skip_cancels_an_abandoned_transfer) {
  vote(0, transfer(100));
  ASSERT_TRUE(net.run(wallet->run(Skip{})));
  EXPECT_EQ(received(), 0);
}

TEST_F(RivalOrders, an_abandoned_change_of_owner_is_completed_by_neither_wallet_nor_sweep) {
  const ChangeOwner change{protocol::testing::test_key(9).public_key()};
  vote(0, order(change));
  EXPECT_EQ(change_epoch().finished, 0U);
  vote(0, order(change, Epoch(1)));
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(0));
}

TEST_F(RivalOrders, a_skip_completes_an_order_that_a_silent_validator_may_have_certified) {
  vote(0, transfer(100));
  net[3].set_fault(Fault::silent);
  EXPECT_EQ(net.run(wallet->skip(SequenceNumber(0))).error().kind, FailureKind::out_of_date);
  EXPECT_EQ(received(), 100);
}

TEST_F(RivalOrders, a_wallet_ignores_an_order_that_one_validator_invents) {
  prepare(attempt(100, 0), {0});
  RequestOrder invented = transfer(100);
  invented.request.operation = protocol::testing::pay(payee, 9000);
  net[3].refuse<SubmitAttempt>(Contended{Round(0), {}, {invented}});
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, only_the_owner_obtains_an_order_of_the_newest_epoch) {
  change_epoch();
  ASSERT_TRUE(pay(5));
  const RequestOrder open =
      net.network.order({Epoch(1), payer, SequenceNumber(1), wallet->chain().head, Skip{}}, net.key(0));
  vote(0, open);
  EXPECT_TRUE(
      std::get<SignedStanding>(net[0].answer(AskStanding{payer, first_epoch, {}}).value()).standing.pending.empty());
  const auto ask = [&](std::size_t key) {
    return net[0].answer(ask_pending(net.network.id(), {payer, SequenceNumber(1)}, net.key(key))).value();
  };
  EXPECT_EQ(std::get<PendingOrder>(ask(0)).order, open);
  EXPECT_EQ(std::get<Refused>(ask(1)).why, Refusal(NotFound{}));
}

TEST_F(RivalOrders, a_sweep_adds_no_vote_to_a_lock_that_has_lost_its_number) {
  vote(0, new_lock());
  for (const std::size_t position : {1, 2}) vote(position, transfer(100));
  net[3].intercept([&](const Query& query) -> std::optional<Answer> {
    const auto* ask = std::get_if<AskStanding>(&query);
    if (ask == nullptr || ask->account != payer) return std::nullopt;
    return Refused{Overloaded{100}};
  });
  EXPECT_EQ(change_epoch({}, {.member = net.network.validator_key(0)}).ended, 1U);
  net[3].intercept(nullptr);
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, a_sweep_ends_the_instance_that_withholds_a_deciding_standing) {
  vote(0, new_lock());
  for (const std::size_t position : {1, 2}) vote(position, transfer(100));
  vote(3, transfer(200));
  EXPECT_TRUE(change_epoch({0}).stuck.at(0).why.contains("--key"));
  migration::Sweeper sweeper(*driver, {.member = net.network.validator_key(0)});
  EXPECT_TRUE(net.run(sweeper.run()).stuck.empty());
  EXPECT_EQ(received(), 100);
}

// The standing of the outgoing member decides between the other two requests.
struct DecidingStanding : RivalOrders {
  DecidingStanding() {
    for (const std::size_t position : {1, 2}) vote(position, transfer(100));
    vote(0, transfer(200));
  }
};

TEST_F(DecidingStanding, a_sweep_teaches_the_epoch_to_an_outgoing_member) {
  const ShowEpochs shown{{net.change({2})}};
  for (std::size_t i = 0; i < net.validators.size(); ++i)
    if (i != 2) (void)net[i].answer(shown);
  EXPECT_EQ(net.run(migration::Sweeper(*driver, {}).run()).finished, 1U);
  EXPECT_EQ(received(), 100);
}

TEST_F(DecidingStanding, a_sweep_waits_for_a_busy_outgoing_member) {
  net[2].intercept([this, until = net.executor.now() + 2s](const Query& query) -> std::optional<Answer> {
    const bool asks = std::holds_alternative<AskStanding>(query) || std::holds_alternative<QueryBatch>(query);
    if (!asks || net.executor.now() > until) return std::nullopt;
    return Refused{Overloaded{500}};
  });
  EXPECT_EQ(change_epoch({2}).finished, 1U);
  EXPECT_EQ(received(), 100);
}

}  // namespace
}  // namespace zef::client::testing
