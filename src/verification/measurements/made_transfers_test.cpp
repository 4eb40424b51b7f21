#include "measurements/made_transfers.h"

#include <gtest/gtest.h>

namespace zef::measurements {
namespace {

TEST(TransferChain, links_each_request_to_the_previous_one) {
  const protocol::Network network(BenchKeys(4, 16).genesis);
  const auto from = protocol::Uid::genesis(0), to = protocol::Uid::genesis(1);
  TransferChain chain{};
  const protocol::Request first = chain.pay(network, from, to);
  const protocol::Request second = chain.pay(network, from, to);
  EXPECT_EQ(second.sequence_number.value(), 1U);
  EXPECT_TRUE(second.previous == hash_of(network.id, first));
}

}  // namespace
}  // namespace zef::measurements
