// Keys in Google's Cloud KMS: publicKey and asymmetricSign of its REST interface, which takes the data itself for Ed25519.

#include <fmt/core.h>

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "codec/json_member.h"
#include "signer/cloud_api.h"
#include "signer/cloud_signer.h"
#include "store/errors.h"
#include "store/google_token.h"
#include "store/role_keys.h"

namespace zef::signer {
namespace {

constexpr std::string_view google_kms = "Google Cloud KMS";
constexpr std::string_view google_kms_scope = "https://www.googleapis.com/auth/cloudkms";
constexpr std::array<std::string_view, 2> google_settings{"endpoint", "ca"};

class GoogleKey final : public CloudKey {
 public:
  GoogleKey(Executor& executor, std::string url, std::unique_ptr<http::Client> client,
            store::VariableLookup environment)
      : url_(std::move(url)),
        client_(std::move(client)),
        token_(executor, *client_, std::string(google_kms_scope), std::move(environment)) {}

  Task<Result<crypto::PublicKey>> public_key() override {
    ZEF_CO_TRY_ASSIGN(const auto& answer, co_await call({.url = url_ + "/publicKey"}));
    if (const std::string algorithm = codec::text_member(answer, "algorithm"); algorithm != "EC_SIGN_ED25519")
      co_return fail(ErrorKind::refused,
                     fmt::format("the key's algorithm is {}, but validators require EC_SIGN_ED25519", algorithm));
    co_return key_from_pem(codec::text_member(answer, "pem"));
  }

  Task<Result<crypto::Signature>> sign(Bytes message) override {
    const std::string body = nlohmann::json{{"data", store::base64(message)}}.dump();
    ZEF_CO_TRY_ASSIGN(const auto& answer,
                      co_await call(post_request(url_ + ":asymmetricSign", "application/json", body)));
    co_return signature_from_base64(google_kms, codec::text_member(answer, "signature"));
  }

 private:
  Task<Result<nlohmann::json>> call(http::Request request) {
    for (bool again = false;; again = true) {
      const auto token = co_await token_.get();
      if (!token) co_return std::unexpected(store::to_error(token.error()));
      http::Request with_token = request;
      with_token.headers.push_back({"Authorization", "Bearer " + *token});
      ZEF_CO_TRY_ASSIGN(auto& response, co_await send_to(google_kms, *client_, std::move(with_token)));
      nlohmann::json& answer = response.json;
      if (response.succeeded()) co_return std::move(answer);
      const bool token_is_bad = response.status == 401 || response.status == 403;
      if (token_is_bad && !again && co_await token_.replaced(*token)) continue;
      std::string why =
          answer.is_object() && answer.contains("error") ? codec::text_member(answer["error"], "message") : "";
      if (response.status == 403 && why.contains("scope"))
        why += fmt::format(" Give the virtual machine or node pool the access scope {}", google_kms_scope);
      co_return fail(response.transient() ? ErrorKind::unavailable : ErrorKind::refused,
                     fmt::format("Google Cloud KMS returned {}: {}", response.status, why));
    }
  }

  const std::string url_;  // of the key's version
  std::unique_ptr<http::Client> client_;
  store::GoogleToken token_;
};

}  // namespace

Result<std::unique_ptr<CloudKey>> open_google_key(Executor& executor, std::string_view url,
                                                  const store::VariableLookup& environment) {
  ZEF_TRY_ASSIGN(const auto& parsed, parse_key_url(url, google_settings));
  if (parsed.bucket != "projects" || !parsed.prefix.contains("/cryptoKeyVersions/"))
    return fail(ErrorKind::invalid_input,
                "a Google Cloud KMS key URL must have the form "
                "gcpkms://projects/P/locations/L/keyRings/R/cryptoKeys/K/cryptoKeyVersions/V");
  ZEF_TRY_ASSIGN(auto& client, make_client(executor, parsed));
  std::string endpoint = parsed.value("endpoint");
  if (endpoint.empty()) endpoint = "https://cloudkms.googleapis.com";
  if (const auto safe = store::check_token_recipient(endpoint); !safe)
    return fail(ErrorKind::invalid_input, safe.error().message);
  return std::make_unique<GoogleKey>(executor, fmt::format("{}/v1/projects/{}", endpoint, parsed.prefix),
                                     std::move(client), environment);
}

}  // namespace zef::signer
