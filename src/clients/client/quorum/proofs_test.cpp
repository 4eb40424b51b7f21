#include "client/quorum/proofs.h"

#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client {
namespace {

TEST(SharedProofHelpers, verify_a_proof_with_and_without_its_earlier_requests) {
  testing::LocalNetwork net;
  const auto quorum = net.driver();
  const auto payer = net.account(*quorum, 0);
  const auto first = net.run(payer->transfer(testing::to(Uid::genesis(1), 100)));
  const auto second = net.run(payer->transfer(testing::to(Uid::genesis(1), 200)));
  ASSERT_TRUE(first && second);
  Proof proof = second->proof;
  proof.earlier.push_back(first->request);
  drop_requests_before(proof, SequenceNumber(0));
  EXPECT_EQ(verify_one_proof(quorum->network(), proof).value().requests().size(), 2U);
  drop_requests_before(proof, SequenceNumber(1));
  EXPECT_EQ(verify_one_proof(quorum->network(), proof).value().requests().size(), 1U);
  proof.certificate.votes.pop_back();
  EXPECT_FALSE(verify_one_proof(quorum->network(), proof));
}

TEST(SharedProofHelpers, select_the_payments_to_one_recipient) {
  const Payment wanted{Account{Uid::genesis(1)}, Amount(1), {}};
  const Payment other{Account{Uid::genesis(2)}, Amount(2), {}};
  const Request request{.operation = Transfer{{wanted, other, wanted}}};
  EXPECT_EQ(payments_of(&request, Uid::genesis(1)), std::vector<Payment>(2, wanted));
  EXPECT_TRUE(payments_of(nullptr, Uid::genesis(1)).empty());
}

}  // namespace
}  // namespace zef::client
