#include "store/bucket_rules.h"

#include <fmt/core.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <pugixml.hpp>

#include "base/text.h"
#include "store/http_errors.h"

namespace zef::store {
namespace {

using enum BucketHazard::Harm;

constexpr const char* soft_deletion = "the bucket has soft deletion, so deleted objects are still billed";

// A malformed document has no children.
pugi::xml_document parse_xml(std::string_view text) {
  pugi::xml_document document;
  if (!document.load_buffer(text.data(), text.size())) document.reset();
  return document;
}

std::string_view text_at(pugi::xml_node node, const char* path) {
  return node.first_element_by_path(path).child_value();
}

// No validator needs its old service logs.
bool matches_state(std::string_view rule_prefix, std::string_view prefix) {
  if (rule_prefix.starts_with(std::string(prefix) + "logs/")) return false;
  return rule_prefix.starts_with(prefix) || prefix.starts_with(rule_prefix);
}

// The validator's objects have no tags.
bool applies(pugi::xml_node rule, std::string_view prefix) {
  const pugi::xml_node filter = rule.child("Filter"), all = filter.child("And");
  const pugi::xml_node conditions = all ? all : filter ? filter : rule;
  return text_at(rule, "Status") == "Enabled" && !conditions.child("Tag") &&
         matches_state(text_at(conditions, "Prefix"), prefix);
}

void add_s3_rule(pugi::xml_node rule, BucketHazards& found) {
  const std::string name = fmt::format("the bucket's lifecycle rule \"{}\"", one_line(text_at(rule, "ID")));
  if (!text_at(rule, "Expiration/Days").empty() || !text_at(rule, "Expiration/Date").empty())
    found.push_back({loss, name + " deletes current objects"});
  for (const pugi::xml_node transition : rule.children("Transition"))
    if (const std::string_view to = text_at(transition, "StorageClass"); is_one_of(to, {"GLACIER", "DEEP_ARCHIVE"}))
      found.push_back({loss, fmt::format("{} moves objects to the storage class {}, which refuses reads", name, to)});
}

void add_google_rule(pugi::xml_node rule, std::string_view prefix, BucketHazards& found) {
  const pugi::xml_node condition = rule.child("Condition"), action = rule.child("Action");
  bool matches = !condition.child("MatchesPrefix");
  for (const pugi::xml_node one : condition.children("MatchesPrefix"))
    matches |= matches_state(one.child_value(), prefix);
  const bool spares_current = lower(text_at(condition, "IsLive")) == "false" ||
                              condition.child("NumberOfNewerVersions") || condition.child("DaysSinceNoncurrentTime") ||
                              condition.child("NoncurrentTimeBefore");
  // The validator's objects have neither a file extension nor a custom time.
  const bool needs_more = text_at(condition, "MatchesSuffix").starts_with('.') ||
                          condition.child("DaysSinceCustomTime") || condition.child("CustomTimeBefore");
  if (!matches || spares_current || needs_more) return;
  if (action.child("Delete")) found.push_back({loss, "a lifecycle rule of the bucket deletes current objects"});
  if (const std::string_view to = text_at(action, "SetStorageClass");
      is_one_of(to, {"NEARLINE", "COLDLINE", "ARCHIVE"}))
    found.push_back({cost, fmt::format("a lifecycle rule of the bucket moves objects to the storage class {}, which "
                                       "bills reads and early deletions",
                                       to)});
}

}  // namespace

BucketHazards s3_hazards(const S3Settings& settings, std::string_view prefix) {
  BucketHazards found;
  bool expires_versions = false, expires_markers = false;
  const pugi::xml_document lifecycle = parse_xml(settings.lifecycle.value_or(""));
  for (const pugi::xml_node rule : lifecycle.child("LifecycleConfiguration").children("Rule")) {
    if (!applies(rule, prefix)) continue;
    add_s3_rule(rule, found);
    expires_versions |= static_cast<bool>(rule.child("NoncurrentVersionExpiration"));
    expires_markers |= text_at(rule, "Expiration/ExpiredObjectDeleteMarker") == "true";
  }
  if (parse_xml(settings.object_lock.value_or(""))
          .first_element_by_path("ObjectLockConfiguration/Rule/DefaultRetention"))
    found.push_back({cost, "the bucket has a default retention (Object Lock), so deleted objects are still billed"});
  const pugi::xml_document versioning = parse_xml(settings.versioning.value_or(""));
  if (!settings.lifecycle || text_at(versioning, "VersioningConfiguration/Status") != "Enabled") return found;
  if (!expires_versions)
    found.push_back({cost, "the bucket has versioning, and no lifecycle rule deletes noncurrent versions"});
  else if (!expires_markers)
    found.push_back(
        {cost,
         "the bucket has versioning, and no lifecycle rule removes expired delete markers, which slow listings down"});
  return found;
}

BucketHazards google_hazards(std::string_view lifecycle, std::string_view bucket, std::string_view prefix) {
  BucketHazards found;
  const pugi::xml_document rules = parse_xml(lifecycle);
  for (const pugi::xml_node rule : rules.child("LifecycleConfiguration").children("Rule"))
    add_google_rule(rule, prefix, found);
  const auto resource = nlohmann::json::parse(bucket, nullptr, /*allow_exceptions=*/false);
  const auto is_set = [&resource](const char* policy, const char* seconds) {
    if (!resource.contains(policy) || !resource[policy].contains(seconds)) return false;
    return resource[policy][seconds] != "0" && resource[policy][seconds] != 0;
  };
  if (is_set("retentionPolicy", "retentionPeriod"))
    found.push_back({loss, "the bucket has a retention policy, so objects cannot be replaced or deleted"});
  if (is_set("softDeletePolicy", "retentionDurationSeconds")) found.push_back({cost, soft_deletion});
  return found;
}

BucketHazards azure_hazards(const http::Response& container, std::string_view service) {
  BucketHazards found;
  if (container.header("x-ms-has-immutability-policy") == "true" || container.header("x-ms-has-legal-hold") == "true")
    found.push_back(
        {loss, "the bucket has an immutability policy or a legal hold, so objects cannot be replaced or deleted"});
  if (text_at(parse_xml(service), "StorageServiceProperties/DeleteRetentionPolicy/Enabled") == "true")
    found.push_back({cost, soft_deletion});
  return found;
}

}  // namespace zef::store
