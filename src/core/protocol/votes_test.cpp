#include "protocol/votes.h"

#include <gtest/gtest.h>

#include "protocol/testing/fixture.h"

namespace zef::protocol {
namespace {

using namespace testing;

TEST(Votes, confirm_a_request_but_only_lock_an_account_that_joins_an_instance) {
  const TestNetwork net;
  const Chain chain(net, 0);
  const Request payment = chain.peek(pay(net.uid(1), 10));
  EXPECT_EQ(value_of(payment), Value{Confirm{payment}});
  const Request lock = chain.peek(LockInto{.instance = net.uid(1).child(SequenceNumber(0)), .delegate = {}});
  EXPECT_EQ(value_of(lock), Value{Lock{lock}});
}

}  // namespace
}  // namespace zef::protocol
