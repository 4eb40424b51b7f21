// Races for one sequence number, in which no client without a key and no late payout may freeze the account.
#include <gtest/gtest.h>

#include "client/sweeper.h"
#include "client/testing/local_network.h"
#include "protocol/group.h"

namespace zef::client::testing {
namespace {

struct RivalOrders : ::testing::Test {
  LocalNetwork net;
  std::unique_ptr<QuorumDriver> driver = net.driver();
  std::unique_ptr<AccountDriver> wallet = net.account(*driver, 0);
  const Uid payer = Uid::genesis(0);
  const Uid payee = Uid::genesis(1);

  RivalOrders() { wallet->share(); }

  // The validator that a claim of the first number asks at this position.
  [[nodiscard]] std::size_t index_at(std::size_t position) const { return (shard_of(payer).value() + position) % 4; }
  TestValidator& at(std::size_t position) { return net[index_at(position)]; }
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
    EXPECT_TRUE(std::holds_alternative<Voted>(at(position).answer(SubmitOrder{order}).value()));
  }
  Outcome<Completed> pay(std::uint64_t amount) { return net.run(wallet->transfer(to(payee, amount))); }
  Balance received() { return net.run(driver->query_account(payee)).value().balance - 1'000'000; }
  SweepReport change_epoch(const std::vector<std::size_t>& replaced = {}, Sweeper::Options options = {}) {
    const ShowEpochs shown{{net.change(replaced)}};
    for (const auto& validator : net.validators) (void)validator->answer(shown);
    Sweeper sweeper(*driver, std::move(options));
    return net.run(sweeper.run());
  }
  void refuse_orders(std::size_t position, const Refusal& refusal) {
    at(position).intercept([refusal](const Query& query) -> std::optional<Answer> {
      if (!std::holds_alternative<SubmitOrder>(query)) return std::nullopt;
      return Refused{refusal};
    });
  }
  // A credit that the first two validators have yet to apply, and that no client can deliver: like a fee total.
  void credit_late() {
    for (const std::size_t position : {0, 1}) at(position).hold_effects(true);
    ASSERT_TRUE(net.run(net.account(*driver, 2)->transfer(to(payer, 500'000))));
  }
};

TEST_F(RivalOrders, a_claim_stops_after_more_than_f_refusals_of_any_kind) {
  for (const Refusal& refusal : std::vector<Refusal>{InsufficientFunds{0, 1}, InactiveAccount{payer}, InvalidOwner{},
                                                     WrongEpoch{Epoch(1)}, NotSupportedYet{}, Overloaded{10}}) {
    for (const std::size_t position : {0, 1}) refuse_orders(position, refusal);
    EXPECT_FALSE(net.run(driver->claim_and_submit(transfer(5), ClaimMode::insist)));
    for (const std::size_t position : {2, 3}) EXPECT_TRUE(at(position).seen_orders().empty()) << describe(refusal);
  }
}

TEST_F(RivalOrders, a_claim_in_a_new_epoch_causes_no_vote_in_the_old_one) {
  const ShowEpochs shown{{net.change({})}};
  for (const std::size_t position : {1, 2, 3}) (void)at(position).answer(shown);
  ASSERT_TRUE(net.run(driver->claim(transfer(5), true)));
  for (const auto& validator : net.validators) {
    const Answer answer = validator->answer(AskStanding{payer, first_epoch, {}}).value();
    EXPECT_TRUE(std::get<SignedStanding>(answer).standing.pending.empty());
  }
}

TEST_F(RivalOrders, a_signed_order_that_is_refused_for_now_is_reported_as_pending) {
  for (const Refusal& refusal :
       std::vector<Refusal>{InsufficientFunds{0, 1}, InactiveAccount{payer}, InvalidOwner{}, WrongEpoch{first_epoch}}) {
    for (const std::size_t position : {2, 3}) refuse_orders(position, refusal);
    const auto paid = pay(5);
    ASSERT_FALSE(paid);
    EXPECT_EQ(paid.error().kind, FailureKind::unavailable) << describe(refusal);
  }
  at(2).intercept(nullptr);
  EXPECT_TRUE(net.run(wallet->finish_pending()));
  EXPECT_EQ(received(), 5);
}

TEST_F(RivalOrders, nothing_is_signed_until_a_quorum_has_the_funds) {
  credit_late();
  const auto early = pay(1'200'000);
  ASSERT_FALSE(early);
  EXPECT_EQ(early.error().kind, FailureKind::insufficient_funds);
  EXPECT_FALSE(wallet->pending());
  net.executor.after(std::chrono::seconds(20), [this] { at(0).hold_effects(false); });
  EXPECT_TRUE(pay(1'200'000));
}

TEST_F(RivalOrders, a_slow_validator_outvotes_one_that_denies_the_funds) {
  ASSERT_TRUE(pay(1));
  at(0).set_fault(Fault::old_states);
  at(1).set_delays([] { return Duration(std::chrono::milliseconds(700)); });
  EXPECT_TRUE(pay(5));
}

TEST_F(RivalOrders, a_wallet_completes_one_of_two_abandoned_transfers_before_it_signs) {
  vote(1, transfer(100));
  vote(3, transfer(200));
  ASSERT_TRUE(pay(5));
  EXPECT_TRUE((std::set<Balance>{105, 205}.contains(received())));
}

TEST_F(RivalOrders, a_wallet_signs_no_rival_while_an_abandoned_transfer_gets_no_votes) {
  vote(3, transfer(100));
  for (const std::size_t position : {0, 1}) refuse_orders(position, Unavailable{});
  EXPECT_FALSE(pay(5));
  EXPECT_FALSE(wallet->pending());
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
  EXPECT_TRUE(at(0).voted().empty());
}

TEST_F(RivalOrders, invented_votes_do_not_delay_a_payment) {
  using namespace std::chrono_literals;
  const Request invented = transfer(99).request;
  vote(1, transfer(100));  // abandoned
  at(3).set_delays([] { return Duration(3s); });
  for (const bool has_true_vote : {true, false}) {
    const std::size_t liar = has_true_vote ? 0 : 2;  // the first that the claim asks
    at(liar).intercept([&, liar](const Query& query) -> std::optional<Answer> {
      if (std::holds_alternative<SubmitOrder>(query) && !has_true_vote)
        return Refused{PreviousRequestPending{invented}};
      const auto* read = std::get_if<QueryAccount>(&query);
      if (read == nullptr) return std::nullopt;
      AccountState state = at(liar).account(read->account).value();
      state.nonce = read->nonce;
      state.pending = hash_of(driver->network().id, invented);
      const ValidatorIndex index(static_cast<std::uint16_t>(index_at(liar)));
      return SignedAccountState{state, index, net.network.sign(state, net.network.validator_key(index.value()))};
    });
    const MonotonicTime began = net.executor.now();
    EXPECT_TRUE(net.run(driver->query_account(payer)));
    if (!has_true_vote) EXPECT_TRUE(pay(5));
    EXPECT_LT(net.executor.now() - began, 500ms);
    at(liar).intercept(nullptr);
    at(3).set_delays(nullptr);
    if (has_true_vote) ASSERT_TRUE(pay(5));
  }
  EXPECT_EQ(received(), 110);
}

TEST_F(RivalOrders, a_wallet_that_sees_split_votes_waits_for_a_slow_validator) {
  for (const std::size_t position : {1, 2, 3}) vote(position, transfer(100 * position));
  at(3).set_delays([] { return Duration(std::chrono::milliseconds(900)); });
  const auto paid = pay(5);
  ASSERT_FALSE(paid);
  EXPECT_TRUE(paid.error().message.contains("can pay again in the network's next epoch")) << paid.error().message;
  EXPECT_TRUE(at(0).voted().empty());
}

TEST_F(RivalOrders, repeating_an_abandoned_transfer_pays_once) {
  vote(0, transfer(100));
  EXPECT_EQ(pay(100).value().request.sequence_number, SequenceNumber(0));
  EXPECT_EQ(received(), 100);
  ASSERT_TRUE(pay(100));
  EXPECT_EQ(received(), 200);
}

TEST_F(RivalOrders, a_tagged_transfer_does_not_repeat_an_equal_abandoned_one) {
  vote(0, transfer(100));
  wallet->tag_transfers(true);
  ASSERT_TRUE(pay(100));
  EXPECT_EQ(received(), 200);
}

TEST_F(RivalOrders, an_abandoned_transfer_to_a_closed_account_is_completed_by_neither_wallet_nor_sweep) {
  const Operation burning = protocol::testing::pay(Uid::genesis(2), 100);
  vote(0, order(burning));
  ASSERT_TRUE(net.run(net.account(*driver, 2)->close(true)));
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

TEST_F(RivalOrders, a_wallet_signs_beside_an_abandoned_order_only_if_a_quorum_is_free_to_vote) {
  vote(0, order(ChangeOwner{protocol::testing::test_key(9).public_key()}));
  at(3).set_fault(Fault::silent);
  const auto paid = pay(5);
  ASSERT_FALSE(paid);
  EXPECT_EQ(paid.error().kind, FailureKind::unavailable);
  EXPECT_TRUE(paid.error().message.contains("nothing was signed")) << paid.error().message;
  EXPECT_FALSE(wallet->pending());
  net.executor.advance(std::chrono::seconds(10));
  at(3).set_fault(Fault::none);
  at(3).set_delays([] { return Duration(std::chrono::milliseconds(700)); });
  EXPECT_EQ(pay(5).value().request.sequence_number, SequenceNumber(0));
}

TEST_F(RivalOrders, a_skip_is_signed_only_if_a_quorum_is_free_to_vote) {
  vote(0, transfer(100));
  at(3).set_fault(Fault::silent);
  const auto skipped = net.run(wallet->skip(SequenceNumber(0)));
  ASSERT_FALSE(skipped);
  EXPECT_TRUE(skipped.error().message.contains("nothing was signed")) << skipped.error().message;
  EXPECT_FALSE(wallet->pending());
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, replacing_a_stolen_key_blocks_an_abandoned_transfer_without_a_quorum) {
  vote(0, transfer(100));
  at(3).set_fault(Fault::silent);
  EXPECT_FALSE(net.run(wallet->rotate(protocol::testing::test_key(9), /*is_stolen=*/true)));
  EXPECT_TRUE(wallet->pending());
  EXPECT_EQ(received(), 0);
}

TEST_F(RivalOrders, an_abandoned_order_is_no_rival_of_the_same_request) {
  const ChangeOwner change{protocol::testing::test_key(9).public_key()};
  vote(0, order(change));
  at(3).set_fault(Fault::silent);
  EXPECT_TRUE(net.run(wallet->run(change)));
}

TEST_F(RivalOrders, a_wallet_ignores_an_order_that_one_validator_invents) {
  vote(3, transfer(100));
  RequestOrder invented = transfer(100);
  invented.request.operation = protocol::testing::pay(payee, 9000);
  at(3).intercept([&](const Query& query) -> std::optional<Answer> {
    if (!std::holds_alternative<AskPending>(query)) return std::nullopt;
    return PendingOrder{invented};
  });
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
      std::get<SignedStanding>(at(0).answer(AskStanding{payer, first_epoch, {}}).value()).standing.pending.empty());
  const auto ask = [&](std::size_t key) {
    return at(0).answer(ask_pending(net.network.id(), {payer, SequenceNumber(1)}, net.key(key))).value();
  };
  EXPECT_EQ(std::get<PendingOrder>(ask(0)).order, open);
  EXPECT_EQ(std::get<Refused>(ask(1)).why, Refusal(NotFound{}));
}

TEST_F(RivalOrders, a_sweep_adds_no_vote_to_a_lock_that_has_lost_its_number) {
  vote(0, new_lock());
  for (const std::size_t position : {1, 2}) vote(position, transfer(100));
  at(3).intercept([&](const Query& query) -> std::optional<Answer> {
    const auto* ask = std::get_if<AskStanding>(&query);
    if (ask == nullptr || ask->account != payer) return std::nullopt;
    return Refused{Overloaded{100}};
  });
  EXPECT_EQ(change_epoch({}, {.member = &net.network.validator_key(0)}).ended, 1U);
  at(3).intercept(nullptr);
  ASSERT_TRUE(pay(5));
  EXPECT_EQ(received(), 105);
}

TEST_F(RivalOrders, a_sweep_ends_the_instance_that_withholds_a_deciding_standing) {
  vote(0, new_lock());
  for (const std::size_t position : {1, 2}) vote(position, transfer(100));
  vote(3, transfer(200));
  EXPECT_TRUE(change_epoch({index_at(0)}).stuck.at(0).why.contains("--key"));
  Sweeper sweeper(*driver, {.member = &net.network.validator_key(0)});
  EXPECT_TRUE(net.run(sweeper.run()).stuck.empty());
  EXPECT_EQ(received(), 100);
}

TEST_F(RivalOrders, a_sweep_voids_disclosed_transfers_by_completing_one) {
  vote(0, transfer(100));
  vote(1, transfer(200));
  EXPECT_EQ(change_epoch().finished, 1U);
  EXPECT_TRUE((std::set<Balance>{100, 200}.contains(received())));
}

TEST_F(RivalOrders, a_sweep_completes_a_transfer_that_only_an_outgoing_member_disclosed) {
  vote(2, transfer(100));
  EXPECT_EQ(change_epoch({index_at(2)}).finished, 1U);
  EXPECT_EQ(received(), 100);
}

TEST_F(RivalOrders, a_sweep_teaches_the_epoch_to_an_outgoing_member) {
  vote(2, transfer(100));
  const ShowEpochs shown{{net.change({index_at(2)})}};
  for (std::size_t i = 0; i < net.validators.size(); ++i)
    if (i != index_at(2)) (void)net[i].answer(shown);
  EXPECT_EQ(net.run(Sweeper(*driver, {}).run()).finished, 1U);
  EXPECT_EQ(received(), 100);
}

TEST_F(RivalOrders, a_sweep_waits_for_the_standing_of_a_busy_outgoing_member) {
  vote(2, transfer(100));
  at(2).intercept(
      [this, until = net.executor.now() + std::chrono::seconds(2)](const Query& query) -> std::optional<Answer> {
        const bool asks = std::holds_alternative<AskStanding>(query) || std::holds_alternative<QueryBatch>(query);
        if (!asks || net.executor.now() > until) return std::nullopt;
        return Refused{Overloaded{500}};
      });
  EXPECT_EQ(change_epoch({index_at(2)}).finished, 1U);
  EXPECT_EQ(received(), 100);
}

}  // namespace
}  // namespace zef::client::testing
