#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client {
namespace {

using namespace testing;

TEST(CatchUp, uploads_a_missing_credit_whatever_another_validator_lists) {
  LocalNetwork net;
  const Uid bob = Uid::genesis(1);
  const auto quorum = net.driver();
  const auto proof = net.run(net.account(*quorum, 5)->certify(protocol::testing::pay(bob, 900'000)));
  for (const std::size_t i : {0, 1, 3}) ASSERT_TRUE(net[i].answer(SubmitProof{proof.value()}).has_value());
  ASSERT_TRUE(net.run(net.account(*quorum, 0)->transfer(to(Uid::genesis(7), 1))));
  net[3].set_fault(Fault::poor);  // so that validator 2 is needed
  net[3].forge_pages([](const QueryReceived& query, ReceivedPage& page) {
    const Uid never_opened = Uid::genesis(0).child(SequenceNumber(0));
    page = {.credits = {{never_opened, SequenceNumber(query.from), Amount(1)}}, .next = query.from + 1, .total = 100};
  });
  const MonotonicTime began = net.executor.now();
  const auto paid = net.run(net.account(*quorum, 1)->transfer(to(Uid::genesis(7), 1'500'000)));
  ASSERT_TRUE(paid) << paid.error().message;
  EXPECT_LT(net.executor.now() - began, std::chrono::seconds(1));
}

TEST(CatchUp, reads_a_sender_once_for_all_its_missing_credits) {
  LocalNetwork net;
  const auto quorum = net.driver();
  net.set_away(2, true);
  {
    const auto earlier = net.driver();
    const auto sender = net.account(*earlier, 5);
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(net.run(sender->transfer(to(Uid::genesis(1), 10'000))));
  }
  net.set_away(2, false);
  net[3].set_fault(Fault::poor);
  int reads = 0;
  net[2].intercept([&](const Query& query) -> std::optional<Answer> {
    const auto* read = std::get_if<QueryAccount>(&query);
    if (read != nullptr && read->account == Uid::genesis(5)) ++reads;
    return std::nullopt;
  });
  ASSERT_TRUE(net.run(net.account(*quorum, 1)->transfer(to(Uid::genesis(7), 1'195'000))));
  EXPECT_EQ(reads, 1);
}

}  // namespace
}  // namespace zef::client
