// Keys in Google's Cloud KMS: publicKey and asymmetricSign of its REST interface, which takes the data itself for Ed25519.

#include <fmt/core.h>

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "http/client.h"
#include "signer/cloud_signer.h"
#include "signer/google_token.h"
#include "signer/json_text.h"
#include "signer/key_url.h"
#include "signer/spki.h"
#include "store/errors.h"

namespace zef::signer {
namespace {

constexpr std::array<std::string_view, 2> google_settings{"endpoint", "ca"};

class GoogleKey final : public CloudKey {
 public:
  GoogleKey(Executor& executor, std::string url, std::unique_ptr<http::Client> client, store::Environment environment)
      : url_(std::move(url)),
        client_(std::move(client)),
        token_(executor, *client_, "https://www.googleapis.com/auth/cloudkms", std::move(environment)) {}

  Task<Result<crypto::PublicKey>> public_key() override {
    http::Request request;
    request.url = url_ + "/publicKey";
    ZEF_CO_TRY_ASSIGN(const auto& answer, co_await call(std::move(request)));
    if (const std::string algorithm = text_of(answer, "algorithm"); algorithm != "EC_SIGN_ED25519")
      co_return fail(ErrorKind::refused,
                     fmt::format("the key's algorithm is {}, and validators need EC_SIGN_ED25519", algorithm));
    co_return key_from_pem(text_of(answer, "pem"));
  }

  Task<Result<crypto::Signature>> sign(Bytes message) override {
    http::Request request;
    request.method = http::Method::post;
    request.url = url_ + ":asymmetricSign";
    request.headers = {{"Content-Type", "application/json"}};
    request.body = std::make_shared<const Bytes>(
        to_bytes(std::string_view(nlohmann::json{{"data", store::base64(message)}}.dump())));
    ZEF_CO_TRY_ASSIGN(const auto& answer, co_await call(std::move(request)));
    const auto bytes = store::from_base64(text_of(answer, "signature"));
    const auto signature = bytes ? crypto::Signature::from(*bytes) : std::nullopt;
    if (!signature) co_return fail(ErrorKind::refused, "Google's key service answers without an Ed25519 signature");
    co_return *signature;
  }

 private:
  Task<Result<nlohmann::json>> call(http::Request request) {
    for (bool again = false;; again = true) {
      const auto token = co_await token_.get();
      if (!token) co_return std::unexpected(store::to_error(token.error()));
      http::Request with_token = request;
      with_token.headers.push_back({"Authorization", "Bearer " + *token});
      const auto response = co_await client_->send(std::move(with_token));
      if (!response)
        co_return fail(
            response.error().kind == http::FailureKind::untrusted ? ErrorKind::refused : ErrorKind::unavailable,
            fmt::format("Google's key service does not answer: {}", response.error().message));
      auto answer = nlohmann::json::parse(as_text(response->body), nullptr, false);
      if (response->status == 200 && answer.is_object()) co_return std::move(answer);
      if (response->status == 401 && !again && co_await token_.replaced(*token)) continue;
      const std::string why = answer.is_object() && answer.contains("error") ? text_of(answer["error"], "message") : "";
      co_return fail(response->status >= 500 || response->status == 429 ? ErrorKind::unavailable : ErrorKind::refused,
                     fmt::format("Google's key service answers {}: {}", response->status, why));
    }
  }

  const std::string url_;  // of the key's version
  std::unique_ptr<http::Client> client_;
  GoogleToken token_;
};

}  // namespace

Result<std::unique_ptr<CloudKey>> open_google_key(Executor& executor, std::string_view url,
                                                  const store::Environment& environment) {
  ZEF_TRY_ASSIGN(const auto& parsed, parse_key_url(url, google_settings));
  if (parsed.bucket != "projects" || !parsed.prefix.contains("/cryptoKeyVersions/"))
    return fail(ErrorKind::invalid_input,
                "a key of Google's service is gcpkms://projects/P/locations/L/keyRings/R/cryptoKeys/K/"
                "cryptoKeyVersions/V");
  http::ClientOptions client_options{.ca_file = parsed.value("ca")};
  client_options.total_timeout = std::chrono::seconds(5);
  ZEF_TRY_ASSIGN(auto& client, http::Client::make(executor, std::move(client_options)));
  std::string endpoint = parsed.value("endpoint");
  if (endpoint.empty()) endpoint = "https://cloudkms.googleapis.com";
  return std::make_unique<GoogleKey>(executor, fmt::format("{}/v1/projects/{}", endpoint, parsed.prefix),
                                     std::move(client), environment);
}

}  // namespace zef::signer
