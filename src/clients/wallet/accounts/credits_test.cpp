// What a wallet believes about the payments that it receives.
#include <gtest/gtest.h>

#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

struct Receiving : ::testing::Test {
  // Half of the seats get new keys, which the wallet has not heard of.
  void retire_keys() {
    ShowEpochs shown;
    shown.decisions.push_back(net.change({2, 3}));
    for (const auto& validator : net.validators) ASSERT_TRUE(validator->answer(Query(shown)).has_value());
    net.run(payers->learn_epochs());
    for (const Uid& account : {alice->uid(), b}) ASSERT_TRUE(net.run(payers->migrate_to_newest(account)));
  }
  void expect_refused(const Proof& proof, FailureKind kind) {
    const auto received = net.run(bob->accounts().receive(proof));
    ASSERT_FALSE(received);
    EXPECT_EQ(received.error().kind, kind) << received.error().message;
    EXPECT_TRUE(bob->accounts().history(b)->empty());
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net;
  const Uid b = Uid::genesis(1);
  Person bob{net, directory / "bob", 1, 1};
  std::unique_ptr<QuorumDriver> payers = net.driver();
  std::unique_ptr<AccountDriver> alice = net.account(*payers, 0);
  const Proof invented = protocol::testing::Chain(net.network, 0).proof(protocol::testing::pay(b, 900'000));
};

TEST_F(Receiving, shows_validators_no_certificate_with_false_signatures) {
  Proof forged = invented;
  for (auto& [validator, signature] : forged.certificate.votes) signature.signature = {};
  const std::uint64_t asked = net[0].answered();
  expect_refused(forged, FailureKind::invalid);
  EXPECT_EQ(net[0].answered() - asked, 1U) << "only the query for epochs";
}

TEST_F(Receiving, refuses_a_certificate_of_retired_keys_that_was_never_executed) {
  for (int i = 0; i < 258; ++i)
    ASSERT_TRUE(net.run(alice->run(Skip{})));  // validators forget the hashes of old numbers
  retire_keys();
  expect_refused(invented, FailureKind::not_found);
}

TEST_F(Receiving, accepts_a_true_certificate_of_retired_keys) {
  const auto proof = net.run(alice->certify(protocol::testing::pay(b, 70)));
  retire_keys();
  const auto received = net.run(bob->accounts().receive(proof.value()));
  ASSERT_TRUE(received) << received.error().message;
  EXPECT_EQ(bob->accounts().history(b)->front().amount, Amount(70));
}

TEST_F(Receiving, by_sync_shows_a_credit_only_once_a_quorum_has_it) {
  const Proof proof = net.run(alice->certify(protocol::testing::pay(b, 70))).value();
  for (const std::size_t i : {0, 1}) ASSERT_TRUE(net[i].answer(SubmitProof{proof}));
  for (const auto& validator : net.validators) validator->refuse<SubmitProof>(Unavailable{});
  EXPECT_EQ(net.run(bob->accounts().sync(b)).value().received, 0U);
  for (const auto& validator : net.validators) validator->intercept(nullptr);
  const SyncReport report = net.run(bob->accounts().sync(b)).value();
  EXPECT_EQ(report.received, 1U);
  EXPECT_EQ(report.balance, 1'000'070);
  for (const std::size_t i : {0, 1}) net[i].refuse<QueryReceived>(Unavailable{});
  EXPECT_EQ(net.run(bob->accounts().sync(b)).error().kind, FailureKind::unavailable);
}

TEST_F(Receiving, by_sync_fails_while_it_cannot_confirm_a_credit_that_may_be_final) {
  const Proof proof = net.run(alice->certify(protocol::testing::pay(b, 70))).value();
  for (const std::size_t i : {0, 1, 2}) ASSERT_TRUE(net[i].answer(SubmitProof{proof}));
  net[2].set_fault(Fault::silent);
  net[3].refuse<SubmitProof>(Unavailable{});
  EXPECT_FALSE(net.run(bob->accounts().sync_received(b)));
  net[3].intercept(nullptr);
  EXPECT_EQ(net.run(bob->accounts().sync(b)).value().received, 1U);
}

TEST_F(Receiving, a_proof_may_take_long_to_arrive_from_all_validators) {
  ASSERT_TRUE(net.run(alice->transfer(to(b, 70))));
  for (const auto& validator : net.validators) validator->set_delays([] { return std::chrono::seconds(12); });
  EXPECT_TRUE(net.run(payers->fetch_proof(alice->uid(), SequenceNumber(0))));
}

TEST_F(Receiving, by_sync_fails_while_no_validator_supplies_the_certificate_of_a_credit) {
  ASSERT_TRUE(net.run(alice->transfer(to(b, 70))));
  for (const auto& validator : net.validators) validator->refuse<QueryExecuted>(Unavailable{});
  const auto incomplete = net.run(bob->accounts().sync(b));
  ASSERT_FALSE(incomplete);
  EXPECT_TRUE(incomplete.error().message.contains("the certificate of a payment")) << incomplete.error().message;
  for (const auto& validator : net.validators) validator->intercept(nullptr);
  EXPECT_EQ(net.run(bob->accounts().sync(b)).value().received, 1U);
}

TEST_F(Receiving, by_sync_takes_amounts_from_certificates_and_ends_despite_an_endless_list) {
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(net.run(alice->transfer(to(b, 10))));
  net[0].forge_pages([&](const QueryReceived& query, ReceivedPage& page) {
    page = {
        .credits = {{alice->uid(), SequenceNumber(0), Amount(11)}}, .next = query.from + 1, .total = query.from + 2};
  });
  EXPECT_EQ(net.run(bob->accounts().sync(b)).value().received, 20U);
  EXPECT_EQ(net.run(bob->accounts().sync(b)).value().received, 0U);
  const auto history = bob->accounts().history(b);
  for (const HistoryEntry& entry : *history) EXPECT_EQ(entry.amount, Amount(10));
}

}  // namespace
}  // namespace zef::wallet
