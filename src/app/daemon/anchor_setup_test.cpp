#include "daemon/anchor_setup.h"

#include <gmock/gmock.h>

#include "base/testing/temp_directory.h"
#include "daemon/store_access.h"
#include "daemon/store_location.h"

namespace zef::daemon {
namespace {

using ::testing::HasSubstr;

TEST(RollbackRisk, names_a_missing_anchor_and_one_that_shares_the_stores_volume) {
  const zef::testing::TempDirectory directory;
  const std::string store = "file://" + (directory / "store");
  EXPECT_THAT(rollback_risk("", store), HasSubstr("no external anchor"));
  EXPECT_THAT(rollback_risk("file://" + (directory / "not/yet/made"), store), HasSubstr("own device"));
  EXPECT_EQ(rollback_risk("file:///proc/anchor", store), "");
  EXPECT_EQ(rollback_risk("s3://anchor", store), "");
  EXPECT_THAT(rollback_risk("s3://one/anchor?region=a", "s3://one/store"), HasSubstr("own bucket"));
  EXPECT_EQ(rollback_risk("s3://one-anchor/a", "s3://one/a"), "");
  EXPECT_EQ(rollback_risk("s3://one/a?endpoint=https://b.example", "s3://one/b?endpoint=https://a.example"), "");
  EXPECT_EQ(rollback_risk("azure://one/a?account=b", "azure://one/b?account=a"), "");
}

// Otherwise an idle worker would prove to the controller that a busy one is at fault.
TEST(AnchorSetup, a_test_of_the_store_includes_its_anchor) {
  const zef::testing::TempDirectory directory;
  StoreAccess access;
  ASSERT_TRUE(access.open("file://" + (directory / "store")));
  ASSERT_TRUE(access.run(access.store().put_if_absent("network", store::content({}))));
  ASSERT_EQ(access.run(access.server->outage()), "");
  ASSERT_TRUE(attach_anchor(access.loop, access.rng, *access.server, "file://" + (directory / "unmounted")));
  EXPECT_THAT(access.run(access.server->outage()), HasSubstr("the anchor"));
}

}  // namespace
}  // namespace zef::daemon
