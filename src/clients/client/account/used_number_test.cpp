// A wallet whose sequence number was used elsewhere, and executed by only some validators.
#include <gtest/gtest.h>

#include "client/testing/local_network.h"

namespace zef::client::testing {
namespace {

TEST(UsedNumber, the_wallet_moves_on_although_only_one_validator_of_its_read_has_executed_it) {
  LocalNetwork net;
  const auto driver = net.driver();
  const auto wallet = net.account(*driver, 0);
  const Proof used = net.network.proof({first_epoch, wallet->uid(), {}, wallet->chain().head, Skip{}});
  for (const std::size_t ahead : {2U, 3U}) (void)net[ahead].answer(SubmitProof{used});
  net[3].refuse<QueryAccount>(Unavailable{"busy"});
  const auto paid = net.run(wallet->transfer(to(Uid::genesis(1), 5)));
  ASSERT_TRUE(paid) << paid.error().message;
  EXPECT_EQ(paid->request.sequence_number, SequenceNumber(1));
}

}  // namespace
}  // namespace zef::client::testing
