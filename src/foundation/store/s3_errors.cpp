#include "store/s3_errors.h"

#include <fmt/core.h>

#include <string_view>

#include "base/text.h"

namespace zef::store {
namespace {

bool has_expired(const Refusal& refusal) {
  return is_one_of(refusal.code, {"ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired", "RequestExpired"});
}

bool is_full(const Refusal& refusal) {
  return refusal.status == 507 || is_one_of(refusal.code, {"QuotaExceeded", "InsufficientStorage", "StorageFull",
                                                           "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded"});
}

// What the operator has to do; "" for codes that need no more words than the store's own.
std::string advice(const Refusal& refusal, const S3Location& location) {
  const std::string_view code = refusal.code;
  if (code == "RequestTimeTooSkewed")
    return "the clock of this machine or of the store is wrong, and requests are signed with the time: synchronise it "
           "(NTP)";
  if (code == "SignatureDoesNotMatch") return "the secret key is wrong";
  if (is_one_of(code, {"InvalidAccessKeyId", "InvalidSecurity"})) return "the store does not know this access key";
  if (has_expired(refusal)) return "the credentials have expired: renew them";
  if (code == "NoSuchBucket")
    return fmt::format("there is no bucket \"{}\" at {}: create it, or correct the URL", location.bucket,
                       location.endpoint);
  if (is_one_of(code, {"PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException"}))
    return fmt::format("the bucket \"{}\" is not in region {}: set region=... in the URL", location.bucket,
                       location.region);
  if (code == "AccessDenied" || refusal.status == 403)
    return fmt::format(
        "these credentials lack a permission in bucket \"{}\": grant s3:GetObject, s3:PutObject, s3:DeleteObject and "
        "s3:ListBucket",
        location.bucket);
  if (code == "NotImplemented" || refusal.status == 501)
    return "this store does not support conditional writes, or a setting in the URL (try checksum=off)";
  return "";
}

}  // namespace

bool refuses_credentials(const Refusal& refusal) {
  return has_expired(refusal) ||
         is_one_of(refusal.code, {"InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidSecurity", "InvalidToken"}) ||
         (refusal.code.empty() && refusal.status == 403);  // a response to HEAD has no code
}

StoreError s3_error(const Refusal& refusal, bool writes, const S3Location& location) {
  const std::string text = shown(refusal);
  const std::string_view code = refusal.code;
  if (is_one_of(code, {"SlowDown", "ServiceUnavailable", "Busy", "RequestLimitExceeded", "ThrottlingException"}) ||
      refusal.status == 429)
    return throttling(refusal, writes);
  // A timeout of the store or, without a code, of a proxy. A write may have taken effect.
  if (refusal.status == 408) return {writes ? StoreErrorKind::ambiguous : StoreErrorKind::unavailable, text};
  // Another conditional write of the key was in progress; or the body did not arrive whole. Nothing happened.
  if (is_one_of(code, {"ConditionalRequestConflict", "OperationAborted", "RequestTimeout", "IncompleteBody",
                       "BadDigest", "XAmzContentSHA256Mismatch", "XAmzContentChecksumMismatch", "TemporaryRedirect"}))
    return {StoreErrorKind::unavailable, text};
  if (is_full(refusal))
    return {refusal.status < 500 ? StoreErrorKind::denied
            : writes             ? StoreErrorKind::ambiguous
                                 : StoreErrorKind::unavailable,
            fmt::format("the store is full, or over the quota of the bucket or its owner: free some space ({})", text)};
  if (refusal.status >= 500 && refusal.status != 501)
    return {writes ? StoreErrorKind::ambiguous : StoreErrorKind::unavailable, text};
  const std::string what_to_do = advice(refusal, location);
  return {StoreErrorKind::denied, what_to_do.empty() ? text : fmt::format("{} ({})", what_to_do, text)};
}

}  // namespace zef::store
