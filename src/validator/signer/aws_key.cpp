// Keys in Amazon's key service (KMS): GetPublicKey and Sign of its JSON protocol, signed with version 4 like requests to
// its object stores.

#include <fmt/core.h>

#include <array>
#include <nlohmann/json.hpp>
#include <regex>
#include <utility>

#include "codec/json_member.h"
#include "crypto/sha256.h"
#include "signer/cloud_api.h"
#include "signer/cloud_signer.h"
#include "store/errors.h"
#include "store/signing.h"

namespace zef::signer {
namespace {

constexpr std::array<std::string_view, 3> aws_settings{"endpoint", "profile", "ca"};
constexpr std::size_t key_url_bytes_max = 2048;
constexpr std::string_view aws_kms = "AWS KMS";
constexpr store::SignatureScheme kms_signature{.service = "kms"};

// Errors that pass by themselves, though the status is 400.
bool may_pass(std::string_view type) {
  return type.contains("Throttling") || type.contains("LimitExceeded") || type.contains("KeyUnavailable") ||
         type.contains("KMSInternal") || type.contains("DependencyTimeout");
}

struct AwsKeyName {
  store::StoreUrl url;  // its bucket is the region
  std::string key;      // as the API takes it
};

// An ARN is arn:PARTITION:kms:REGION:ACCOUNT:key/ID or arn:PARTITION:kms:REGION:ACCOUNT:alias/NAME.
Result<AwsKeyName> parse_aws_key_name(std::string_view url) {
  const auto wrong = [] {
    return fail(ErrorKind::invalid_input,
                "an AWS KMS key must be given as awskms://REGION/KEY_ID, awskms://REGION/alias/NAME, "
                "arn:aws:kms:REGION:ACCOUNT:key/KEY_ID or arn:aws:kms:REGION:ACCOUNT:alias/NAME");
  };
  static const std::regex with_arn(
      R"((?:awskms://(?:([a-z0-9-]*)/)?)?(arn:aws[a-z-]*:kms:([a-z0-9-]+):[0-9]{12}:(?:key|alias)/[\w/-]+)(\?.*)?)");
  if (url.size() > key_url_bytes_max) return wrong();
  if (std::match_results<std::string_view::iterator> parts; std::regex_match(url.begin(), url.end(), parts, with_arn)) {
    if (parts.length(1) > 0 && parts.str(1) != parts.str(3))
      return fail(ErrorKind::invalid_input,
                  fmt::format("the key URL names the region {}, but its ARN is in {}: give the ARN alone", parts.str(1),
                              parts.str(3)));
    ZEF_TRY_ASSIGN(auto& parsed, parse_key_url("awskms://" + parts.str(3) + parts.str(4), aws_settings));
    return AwsKeyName{std::move(parsed), parts.str(2)};
  }
  if (url.substr(0, url.find('?')).contains("arn:")) return wrong();
  ZEF_TRY_ASSIGN(const auto& parsed, parse_key_url(url, aws_settings));
  if (parsed.prefix.empty() || parsed.bucket == "alias") return wrong();
  return AwsKeyName{parsed, parsed.prefix};
}

class AwsKey final : public CloudKey {
 public:
  AwsKey(Executor& executor, std::string endpoint, std::string region, std::string key,
         std::unique_ptr<http::Client> client, std::unique_ptr<store::CredentialSource> credentials)
      : executor_(executor),
        endpoint_(std::move(endpoint)),
        region_(std::move(region)),
        key_(std::move(key)),
        client_(std::move(client)),
        credentials_(std::move(credentials)) {}

  Task<Result<crypto::PublicKey>> public_key() override {
    ZEF_CO_TRY_ASSIGN(const auto& answer, co_await call("GetPublicKey", {{"KeyId", key_}}));
    const auto der = store::from_base64(codec::text_member(answer, "PublicKey"));
    if (!der) co_return fail(ErrorKind::refused, "AWS KMS returned no public key");
    co_return key_from_der(*der);
  }

  Task<Result<crypto::Signature>> sign(Bytes message) override {
    const nlohmann::json body{{"KeyId", key_},
                              {"Message", store::base64(message)},
                              {"MessageType", "RAW"},
                              {"SigningAlgorithm", "ED25519_SHA_512"}};
    ZEF_CO_TRY_ASSIGN(const auto& answer, co_await call("Sign", body));
    co_return signature_from_base64(aws_kms, codec::text_member(answer, "Signature"));
  }

 private:
  Task<Result<nlohmann::json>> call(std::string operation, nlohmann::json body) {
    for (bool again = false;; again = true) {
      const auto keys = co_await credentials_->get();
      if (!keys) co_return std::unexpected(store::to_error(keys.error()));
      ZEF_CO_TRY_ASSIGN(auto& response,
                        co_await send_to(aws_kms, *client_, signed_request(operation, body.dump(), *keys)));
      nlohmann::json& answer = response.json;
      if (response.succeeded()) co_return std::move(answer);
      const std::string type = codec::text_member(answer, "__type");
      const bool keys_are_bad = type.contains("Token") || type.contains("UnrecognizedClient") ||
                                type.contains("AccessDenied") || type.contains("InvalidSignature");
      if (keys_are_bad && !again && co_await credentials_->replaced(*keys)) continue;
      std::string why = codec::text_member(answer, "message");
      if (why.empty()) why = codec::text_member(answer, "Message");
      co_return fail(response.transient() || may_pass(type) ? ErrorKind::unavailable : ErrorKind::refused,
                     fmt::format("AWS KMS returned {} for {}: {} {}", response.status, operation, type, why));
    }
  }

  [[nodiscard]] http::Request signed_request(std::string_view operation, const std::string& body,
                                             const store::SigningCredentials& keys) const {
    http::Request request = post_request(endpoint_ + "/", "application/x-amz-json-1.1", body);
    request.headers.push_back({"X-Amz-Target", fmt::format("TrentService.{}", operation)});
    store::sign_v4(kms_signature, region_, keys, executor_.wall_now(),
                   {.method = "POST",
                    .host = std::string_view(endpoint_).substr(endpoint_.find("://") + 3),
                    .path = "/",
                    .body_sha256_hex = crypto::sha256(as_bytes(body)).hex()},
                   request.headers);
    return request;
  }

  Executor& executor_;
  const std::string endpoint_;
  const std::string region_;
  const std::string key_;
  std::unique_ptr<http::Client> client_;
  std::unique_ptr<store::CredentialSource> credentials_;
};

}  // namespace

Result<std::unique_ptr<CloudKey>> open_aws_key(Executor& executor, std::string_view url,
                                               const store::CredentialOptions& credentials) {
  ZEF_TRY_ASSIGN(const auto& name, parse_aws_key_name(url));
  const store::StoreUrl& parsed = name.url;
  const std::string& region = parsed.bucket;
  store::CredentialOptions options = credentials;
  options.region = region;
  options.profile = parsed.value("profile");
  ZEF_TRY_ASSIGN(auto& source, store::CredentialSource::make(executor, std::move(options)));
  ZEF_TRY_ASSIGN(auto& client, make_client(executor, parsed));
  std::string endpoint = parsed.value("endpoint");
  if (endpoint.empty()) endpoint = store::amazon_endpoint("kms", region);
  return std::make_unique<AwsKey>(executor, std::move(endpoint), region, name.key, std::move(client),
                                  std::move(source));
}

}  // namespace zef::signer
