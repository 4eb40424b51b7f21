// From URLs to the options of the S3 provider.

#include <fmt/core.h>

#include <array>

#include "base/text.h"
#include "store/s3_store.h"
#include "store/signing.h"

namespace zef::store {
namespace {

constexpr std::array<std::string_view, 8> s3_settings{"endpoint", "region",  "addressing",     "etag_quotes",
                                                      "ca",       "profile", "requester_pays", "checksum"};
constexpr std::array<std::string_view, 4> gcs_settings{"endpoint", "ca", "profile", "auth"};

bool region_is_good(std::string_view region) {
  return region.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

std::string region_of(const StoreUrl& url, const VariableLookup& environment) {
  for (std::string region : {url.value("region"), environment("AWS_REGION"), environment("AWS_DEFAULT_REGION")})
    if (!region.empty()) return region;
  return "us-east-1";
}

S3Options common_options(const StoreUrl& url, const VariableLookup& environment) {
  return {.bucket = url.bucket,
          .prefix = url.prefix,
          .ca_file = url.value("ca"),
          .credentials = {.profile = url.value("profile"), .environment = environment}};
}

Result<void> set_switches(const StoreUrl& url, S3Options& out) {
  // Amazon's certificates do not cover buckets with dots in the host's name.
  const bool host_fits = url.value("endpoint").empty() && !url.bucket.contains('.');
  ZEF_TRY_SET(out.virtual_host, choice(url, "addressing", "virtual", "path", host_fits));
  ZEF_TRY_ASSIGN(const bool quotes, choice(url, "etag_quotes", "on", "off", true));
  if (!url.value("etag_quotes").empty()) out.quote_etags = quotes;
  ZEF_TRY_SET(out.checksum, choice(url, "checksum", "on", "off", true));
  ZEF_TRY_SET(out.requester_pays, choice(url, "requester_pays", "1", "0", false));
  return {};
}

Result<void> set_endpoint(const StoreUrl& url, std::string of_owner, S3Options& out) {
  out.endpoint = url.value("endpoint");
  if (!out.endpoint.empty()) return check_endpoint(out.endpoint, false);
  out.endpoint = std::move(of_owner);
  return {};
}

// Amazon reserves these endings for directory buckets and their access points.
bool is_directory_bucket(const S3Options& options) {
  return options.of_amazon && (options.bucket.ends_with("--x-s3") || options.bucket.ends_with("--xa-s3") ||
                               options.endpoint.contains("s3express-"));
}

}  // namespace

Result<S3Options> parse_s3_url(std::string_view url, const VariableLookup& environment) {
  ZEF_TRY_ASSIGN(auto& parsed, parse_store_url(url, s3_settings));
  S3Options out = common_options(parsed, environment);
  out.region = region_of(parsed, environment);
  if (!region_is_good(out.region))
    return fail(ErrorKind::invalid_input, "store URL: a region consists of lower-case letters, digits and '-'");
  ZEF_TRY(set_endpoint(parsed, amazon_endpoint("s3", out.region), out));
  out.of_amazon = out.endpoint.contains(".amazonaws.com") || out.endpoint.contains(".amazonaws.eu");
  if (is_directory_bucket(out))
    return fail(ErrorKind::invalid_input,
                fmt::format("store URL: \"{}\" is a directory bucket (S3 Express One Zone), which zef cannot use: it "
                            "does not list keys in order, and needs other signatures. Use a general purpose bucket",
                            out.bucket));
  out.credentials.region = out.region;
  ZEF_TRY(set_switches(parsed, out));
  return out;
}

Result<S3Options> parse_gcs_url(std::string_view url, const VariableLookup& environment) {
  ZEF_TRY_ASSIGN(auto& parsed, parse_store_url(url, gcs_settings));
  S3Options out = common_options(parsed, environment);
  out.dialect = S3Dialect::google;
  out.region = "auto";
  ZEF_TRY(set_endpoint(parsed, "https://storage.googleapis.com", out));
  out.credentials.variable_prefix = "GCS_";
  out.credentials.roles = false;
  ZEF_TRY_SET(out.credentials.google_identity, choice(parsed, "auth", "identity", "hmac", false));
  if (out.credentials.google_identity && !parsed.value("profile").empty())
    return fail(ErrorKind::invalid_input, "store URL: a profile holds HMAC keys; remove it or auth=identity");
  return out;
}

ObjectLocation location_of(const S3Options& options, std::string_view key) {
  const std::string in_bucket = key.empty() ? "" : percent_encoded(fmt::format("{}{}", options.prefix, key), true);
  if (!options.virtual_host) return {options.endpoint, fmt::format("/{}/{}", options.bucket, in_bucket)};
  const UrlParts endpoint = split_url(options.endpoint);
  return {fmt::format("{}://{}.{}", endpoint.scheme, options.bucket, endpoint.authority), "/" + in_bucket};
}

}  // namespace zef::store
