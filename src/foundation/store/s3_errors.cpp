#include "store/s3_errors.h"

#include <fmt/core.h>

#include <string_view>

#include "base/text.h"
#include "store/advice.h"

namespace zef::store {
namespace {

bool has_expired(const ErrorResponse& refusal) {
  return is_one_of(refusal.code, {"ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired", "RequestExpired"});
}

bool is_full(const ErrorResponse& refusal) {
  return refusal.status == 507 || is_one_of(refusal.code, {"QuotaExceeded", "InsufficientStorage", "StorageFull",
                                                           "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded"});
}

// Amazon has no code of its own for this, so only its message shows it.
bool is_locked(const ErrorResponse& refusal) {
  return is_one_of(refusal.code, {"RetentionPolicyNotMet", "ObjectUnderActiveHold", "ObjectLocked"}) ||
         lower(refusal.message).contains("object lock");
}

// Other codes with status 403 concern the account or the object, and no permission helps.
bool lacks_permission(const ErrorResponse& refusal) {
  return refusal.code == "AccessDenied" || refusal.status == 401 || (refusal.code.empty() && refusal.status == 403);
}

ErrorCause cause_of_denial(const ErrorResponse& refusal) {
  if (refusal.code == "RequestTimeTooSkewed") return ErrorCause::clock_skew;
  if (refusal.code == "InvalidObjectState") return ErrorCause::object_archived;
  if (is_locked(refusal)) return ErrorCause::object_locked;
  return lacks_permission(refusal) ? ErrorCause::bad_credentials : credentials_cause(refusal);
}

// What the operator has to do; "" for codes that need no more words than the store's own.
std::string advice_for(const ErrorResponse& refusal, ErrorCause cause, const S3Location& location) {
  const std::string_view code = refusal.code;
  if (cause == ErrorCause::clock_skew) return std::string(advice::wrong_clock);
  if (cause == ErrorCause::object_archived) return std::string(advice::archived);
  if (cause == ErrorCause::object_locked) return std::string(advice::locked);
  if (code == "SignatureDoesNotMatch") return "the secret key is wrong";
  if (is_one_of(code, {"InvalidAccessKeyId", "InvalidSecurity"})) return "the store does not know this access key";
  if (has_expired(refusal)) return "the credentials have expired: renew them";
  if (code == "NoSuchBucket")
    return fmt::format("there is no bucket \"{}\" at {}: create it, or correct the URL", location.bucket,
                       location.endpoint);
  if (is_one_of(code, {"PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException"}))
    return fmt::format("the bucket \"{}\" is not in region {}: set region=... in the URL", location.bucket,
                       location.region);
  // Amazon may report this as AccessDenied, so only its message shows it.
  if (lower(refusal.message).contains("kms")) return "the bucket's encryption key is disabled, or may not be used";
  if (lacks_permission(refusal))
    return fmt::format("{} in bucket \"{}\": grant s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket",
                       advice::lacks_permission, location.bucket);
  if (code == "NotImplemented" || refusal.status == 501)
    return "this store does not support conditional writes, or a setting in the URL (try checksum=off)";
  return "";
}

}  // namespace

bool refuses_credentials(const ErrorResponse& refusal) {
  // Whatever the code: credentials are also revoked by withdrawing their permissions, or by suspending their user.
  return refusal.status == 401 || refusal.status == 403 || has_expired(refusal) ||
         is_one_of(refusal.code, {"InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidSecurity", "InvalidToken"});
}

StoreError s3_error(const ErrorResponse& refusal, bool writes, const S3Location& location) {
  const std::string text = shown(refusal);
  const std::string_view code = refusal.code;
  if (is_one_of(code, {"SlowDown", "ServiceUnavailable", "Busy", "RequestLimitExceeded", "ThrottlingException"}) ||
      refusal.status == 429)
    return throttling(refusal, writes);
  if (refusal.status == 404 && code.empty()) return unrouted(refusal, writes);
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
            fmt::format("{}, or over the quota of the bucket or its owner: free some space ({})", advice::full, text),
            ErrorCause::store_unwritable};
  if (refusal.status >= 500 && refusal.status != 501)
    return {writes ? StoreErrorKind::ambiguous : StoreErrorKind::unavailable, text};
  const ErrorCause cause = cause_of_denial(refusal);
  const std::string what_to_do = advice_for(refusal, cause, location);
  return {StoreErrorKind::denied, what_to_do.empty() ? text : fmt::format("{} ({})", what_to_do, text), cause};
}

}  // namespace zef::store
