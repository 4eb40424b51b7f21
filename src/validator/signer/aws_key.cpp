// Keys in Amazon's key service (KMS): GetPublicKey and Sign of its JSON protocol, signed with version 4 like requests to
// its object stores.

#include <fmt/core.h>

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "crypto/sha256.h"
#include "http/client.h"
#include "signer/cloud_signer.h"
#include "signer/json_text.h"
#include "signer/key_url.h"
#include "signer/spki.h"
#include "store/errors.h"

namespace zef::signer {
namespace {

constexpr std::array<std::string_view, 3> aws_settings{"endpoint", "profile", "ca"};
constexpr store::SignatureScheme kms_signature{.service = "kms"};

// Errors that pass by themselves, though the status is 400.
bool may_pass(const http::Response& response, std::string_view type) {
  return response.status >= 500 || response.status == 429 || type.contains("Throttling") ||
         type.contains("LimitExceeded") || type.contains("KeyUnavailable");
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
    const auto der = store::from_base64(text_of(answer, "PublicKey"));
    if (!der) co_return fail(ErrorKind::refused, "Amazon's key service answers without a public key");
    co_return key_from_der(*der);
  }

  Task<Result<crypto::Signature>> sign(Bytes message) override {
    const auto answer = co_await call("Sign", {{"KeyId", key_},
                                               {"Message", store::base64(message)},
                                               {"MessageType", "RAW"},
                                               {"SigningAlgorithm", "ED25519_SHA_512"}});
    if (!answer) co_return std::unexpected(answer.error());
    const auto bytes = store::from_base64(text_of(*answer, "Signature"));
    const auto signature = bytes ? crypto::Signature::from(*bytes) : std::nullopt;
    if (!signature) co_return fail(ErrorKind::refused, "Amazon's key service answers without an Ed25519 signature");
    co_return *signature;
  }

 private:
  Task<Result<nlohmann::json>> call(std::string operation, nlohmann::json body) {
    for (bool again = false;; again = true) {
      const auto keys = co_await credentials_->get();
      if (!keys) co_return std::unexpected(store::to_error(keys.error()));
      const auto response = co_await client_->send(signed_request(operation, body.dump(), *keys));
      if (!response)
        co_return fail(
            response.error().kind == http::FailureKind::untrusted ? ErrorKind::refused : ErrorKind::unavailable,
            fmt::format("Amazon's key service does not answer: {}", response.error().message));
      auto answer = nlohmann::json::parse(as_text(response->body), nullptr, false);
      if (response->status == 200 && answer.is_object()) co_return std::move(answer);
      const std::string type = text_of(answer, "__type");
      const bool keys_are_bad = type.contains("Token") || type.contains("UnrecognizedClient");
      if (keys_are_bad && !again && co_await credentials_->replaced(*keys)) continue;
      std::string why = text_of(answer, "message");
      if (why.empty()) why = text_of(answer, "Message");
      co_return fail(
          may_pass(*response, type) ? ErrorKind::unavailable : ErrorKind::refused,
          fmt::format("Amazon's key service answers {} to {}: {} {}", response->status, operation, type, why));
    }
  }

  [[nodiscard]] http::Request signed_request(std::string_view operation, const std::string& body,
                                             const store::SigningCredentials& keys) const {
    http::Request request{.method = http::Method::post,
                          .url = endpoint_ + "/",
                          .headers = {{"Content-Type", "application/x-amz-json-1.1"},
                                      {"X-Amz-Target", fmt::format("TrentService.{}", operation)}},
                          .body = std::make_shared<const Bytes>(to_bytes(std::string_view(body))),
                          .total_timeout = std::nullopt};
    store::sign_v4(kms_signature, region_, keys, executor_.wall_now(),
                   {.method = "POST",
                    .host = std::string_view(endpoint_).substr(endpoint_.find("://") + 3),
                    .path = "/",
                    .query = {},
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
  ZEF_TRY_ASSIGN(const auto& parsed, parse_key_url(url, aws_settings));
  const std::string& region = parsed.bucket;
  if (parsed.prefix.empty())
    return fail(ErrorKind::invalid_input, "a key of Amazon's service is awskms://REGION/KEY, its id or alias/NAME");
  store::CredentialOptions options = credentials;
  options.region = region;
  options.profile = parsed.value("profile");
  ZEF_TRY_ASSIGN(auto& source, store::CredentialSource::make(executor, std::move(options)));
  http::ClientOptions client_options{.ca_file = parsed.value("ca")};
  client_options.total_timeout = std::chrono::seconds(5);
  ZEF_TRY_ASSIGN(auto& client, http::Client::make(executor, std::move(client_options)));
  std::string endpoint = parsed.value("endpoint");
  if (endpoint.empty())
    endpoint = fmt::format("https://kms.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
  return std::make_unique<AwsKey>(executor, std::move(endpoint), region, parsed.prefix, std::move(client),
                                  std::move(source));
}

}  // namespace zef::signer
