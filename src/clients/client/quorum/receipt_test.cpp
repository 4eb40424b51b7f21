#include "client/receipt.h"

#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client {
namespace {

using namespace testing;

class Receipts : public ::testing::Test {
 protected:
  void SetUp() override {
    const auto account = net.account(*quorum, 0);
    for (const std::uint64_t amount : {10, 20, 30})
      ASSERT_TRUE(net.run(account->transfer(to(Uid::genesis(1), amount))));
    auto proofs = net.run(quorum->fetch_executed(Uid::genesis(0), SequenceNumber(0), SequenceNumber(3)));
    ASSERT_TRUE(proofs);
    proof = protocol::merge_proofs(std::move(*proofs), 1 << 20).front();
  }

  LocalNetwork net;
  std::unique_ptr<QuorumDriver> quorum = net.driver();
  Proof proof;  // of all three
};

TEST_F(Receipts, prove_one_payment) {
  ASSERT_EQ(proof.earlier.size(), 2U);
  for (const std::uint64_t number : {0, 1, 2}) {
    const std::string text = write_receipt(net.network.id(), proof, SequenceNumber(number));
    const auto request = check_receipt(quorum->network(), text);
    ASSERT_TRUE(request) << request.error().message;
    EXPECT_EQ(request->sequence_number, SequenceNumber(number));
    EXPECT_EQ(std::get<Transfer>(request->operation).payments.front().amount, Amount(10 * (number + 1)));
  }
}

TEST_F(Receipts, of_a_later_epoch_say_who_the_validators_were) {
  ShowEpochs shown;
  shown.decisions.push_back(net.change({3}));
  ASSERT_TRUE(net[0].answer(Query(shown)).has_value());
  net.run(quorum->learn_epochs());
  const auto account = net.account(*quorum, 1);
  const auto paid = net.run(account->transfer(to(Uid::genesis(0), 7)));
  ASSERT_TRUE(paid) << paid.error().message;
  EXPECT_FALSE(can_write_receipt(protocol::Network(net.network.genesis()), paid->proof));
  const std::string text = write_receipt(quorum->network(), paid->proof, SequenceNumber(0));
  const auto request = check_receipt(protocol::Network(net.network.genesis()), text);
  ASSERT_TRUE(request) << request.error().message;
  EXPECT_EQ(request->account, Uid::genesis(1));
  const auto before = check_receipt(protocol::Network(net.network.genesis()),
                                    write_receipt(quorum->network(), proof, SequenceNumber(1)));
  EXPECT_TRUE(before.has_value());
}

TEST_F(Receipts, that_were_changed_prove_nothing) {
  const std::string text = write_receipt(net.network.id(), proof, SequenceNumber(1));
  const std::size_t begin = text.find("\"proof\": \"") + 10;
  const std::size_t end = text.find('"', begin);
  for (std::size_t at = begin; at < end; at += 7) {
    std::string changed = text;
    changed[at] = changed[at] == '0' ? '1' : '0';
    EXPECT_FALSE(check_receipt(quorum->network(), changed)) << at - begin;
  }
}

TEST_F(Receipts, of_another_network_are_refused) {
  const LocalNetwork other({.seed = 99});
  const std::string text = write_receipt(net.network.id(), proof, SequenceNumber(1));
  const auto network = protocol::Network(other.network.genesis());
  EXPECT_EQ(check_receipt(network, text).error().kind, ErrorKind::refused);
  EXPECT_EQ(check_receipt(quorum->network(), "paid").error().kind, ErrorKind::invalid_input);
}

}  // namespace
}  // namespace zef::client
