#include "wallet_app/instances.h"

#include <gtest/gtest.h>

namespace zef::wallet_app {
namespace {

TEST(InstanceChecks, only_participants_of_this_wallet_may_lock) {
  const auto own = protocol::Uid::genesis(1);
  const auto foreign = protocol::Uid::genesis(2);
  wallet::InstanceReport about;
  about.instance = own.child(protocol::SequenceNumber(0));
  about.parties = {{.account = own, .mine = true}, {.account = foreign}};
  EXPECT_TRUE(check_participants(about, {own}));
  EXPECT_EQ(check_participants(about, {own, foreign}).error().kind, client::FailureKind::not_owner);
  EXPECT_EQ(check_participants(about, {protocol::Uid::genesis(3)}).error().message,
            "account 3 is not a participant in 1/0; the participants are 1 and 2");
}

}  // namespace
}  // namespace zef::wallet_app
