#include "store/bucket_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace zef::store {
namespace {

using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<std::string> lines(const BucketHazards& hazards) {
  std::vector<std::string> all;
  for (const auto& [harm, what] : hazards)
    all.push_back((harm == BucketHazard::Harm::loss ? "loss: " : "cost: ") + what);
  return all;
}

std::string lifecycle(const std::string& rule) {
  return "<LifecycleConfiguration><Rule>" + rule + "</Rule></LifecycleConfiguration>";
}

std::vector<std::string> of_s3_rule(const std::string& rule, const std::string& status = "Enabled") {
  return lines(s3_hazards({.lifecycle = lifecycle("<ID>old</ID><Status>" + status + "</Status>" + rule)}, "alpha/"));
}

constexpr const char* expiration = "<Expiration><Days>30</Days></Expiration>";

TEST(BucketRules, that_delete_or_archive_current_objects_are_losses) {
  EXPECT_THAT(of_s3_rule(expiration), ElementsAre(ContainsRegex("loss: .*\"old\" deletes")));
  EXPECT_THAT(of_s3_rule("<Transition><StorageClass>STANDARD_IA</StorageClass></Transition>"
                         "<Transition><StorageClass>GLACIER</StorageClass></Transition>"),
              ElementsAre(ContainsRegex("loss: .*storage class GLACIER")));
  EXPECT_THAT(of_s3_rule(expiration, "Disabled"), IsEmpty());
  EXPECT_THAT(of_s3_rule("<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"),
              IsEmpty());
}

TEST(BucketRules, count_only_if_they_can_match_the_validators_objects) {
  for (const std::string filter :
       {"<Filter/>", "<Prefix>al</Prefix>", "<Filter><Prefix>alpha/tables/</Prefix></Filter>",
        "<Filter><And><Prefix>alpha/</Prefix><ObjectSizeGreaterThan>1</ObjectSizeGreaterThan></And></Filter>"})
    EXPECT_EQ(of_s3_rule(filter + expiration).size(), 1) << filter;
  for (const std::string filter :
       {"<Prefix>beta/</Prefix>", "<Filter><Prefix>alpha/logs/</Prefix></Filter>", "<Filter><Tag/></Filter>",
        "<Filter><And><Prefix>alpha/</Prefix><Tag/></And></Filter>"})
    EXPECT_THAT(of_s3_rule(filter + expiration), IsEmpty()) << filter;
}

TEST(BucketRules, that_keep_deleted_objects_are_costs) {
  S3Settings settings{.versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"};
  EXPECT_THAT(lines(s3_hazards(settings, "")), IsEmpty()) << "the lifecycle is unknown";
  settings.lifecycle = "";
  EXPECT_THAT(lines(s3_hazards(settings, "")), ElementsAre(ContainsRegex("cost: .*noncurrent")));
  settings.lifecycle = lifecycle("<Status>Enabled</Status><NoncurrentVersionExpiration/>");
  EXPECT_THAT(lines(s3_hazards(settings, "")), ElementsAre(ContainsRegex("cost: .*delete markers")));
  settings.lifecycle = lifecycle(
      "<Status>Enabled</Status><NoncurrentVersionExpiration/>"
      "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>");
  settings.object_lock = "<ObjectLockConfiguration><Rule><DefaultRetention/></Rule></ObjectLockConfiguration>";
  EXPECT_THAT(lines(s3_hazards(settings, "")), ElementsAre(ContainsRegex("cost: .*Object Lock")));
}

TEST(BucketRules, of_google) {
  const auto of = [](const std::string& action, const std::string& condition) {
    const std::string rule = "<Action>" + action + "</Action><Condition>" + condition + "</Condition>";
    return lines(google_hazards(lifecycle(rule), "", "alpha/"));
  };
  EXPECT_THAT(of("<Delete/>", "<Age>30</Age>"), ElementsAre(ContainsRegex("loss: .*deletes")));
  EXPECT_THAT(of("<SetStorageClass>ARCHIVE</SetStorageClass>", ""), ElementsAre(ContainsRegex("cost: .*ARCHIVE")));
  EXPECT_THAT(of("<Delete/>", "<IsLive>false</IsLive>"), IsEmpty());
  EXPECT_THAT(of("<Delete/>", "<MatchesPrefix>beta/</MatchesPrefix>"), IsEmpty());
  EXPECT_THAT(lines(google_hazards("", R"({"softDeletePolicy": {"retentionDurationSeconds": "604800"},
                                           "retentionPolicy": {"retentionPeriod": "60"}})",
                                   "")),
              ElementsAre(ContainsRegex("loss: .*retention"), ContainsRegex("cost: .*soft deletion")));
  for (const char* bucket : {R"({"softDeletePolicy": {"retentionDurationSeconds": "0"}})", "[]", "{", "7"})
    EXPECT_THAT(lines(google_hazards("<", bucket, "")), IsEmpty()) << bucket;
}

TEST(BucketRules, of_azure) {
  const char* service =
      "<StorageServiceProperties><DeleteRetentionPolicy><Enabled>true</Enabled></DeleteRetentionPolicy>"
      "</StorageServiceProperties>";
  EXPECT_THAT(lines(azure_hazards({.headers = {{"x-ms-has-legal-hold", "true"}}}, service)),
              ElementsAre(ContainsRegex("loss: .*legal hold"), ContainsRegex("cost: .*soft deletion")));
  EXPECT_THAT(lines(azure_hazards({.headers = {{"x-ms-has-legal-hold", "false"}}}, "")), IsEmpty());
}

}  // namespace
}  // namespace zef::store
