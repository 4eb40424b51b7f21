#include "store/google_token.h"

#include <fmt/core.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "codec/json_member.h"
#include "codec/text.h"
#include "files/files.h"
#include "store/errors.h"
#include "store/role_keys.h"

namespace zef::store {
namespace {

constexpr std::size_t account_bytes_max = 64U << 10;
constexpr std::chrono::seconds token_lifetime(3600);

// RFC 4648, section 5, without padding.
std::string base64url(ByteView bytes) {
  std::string text = base64(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  while (text.ends_with('=')) text.pop_back();
  return text;
}

// RS256; nothing if the key is none for it.
std::optional<Bytes> sign_rsa(const std::string& pem, std::string_view text) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                     BIO_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const auto* data = reinterpret_cast<const unsigned char*>(text.data());
  if (!key || EVP_PKEY_get_id(key.get()) != EVP_PKEY_RSA ||
      EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key.get()) != 1)
    return std::nullopt;
  auto size = static_cast<std::size_t>(EVP_PKEY_get_size(key.get()));
  Bytes signature(size);
  if (EVP_DigestSign(context.get(), signature.data(), &size, data, text.size()) != 1) return std::nullopt;
  signature.resize(size);
  return signature;
}

// RFC 6749, section 6. The token gets the scopes of the user's login.
std::string refresh_grant(const nlohmann::json& user) {
  std::string body = "grant_type=refresh_token";
  for (const char* name : {"client_id", "client_secret", "refresh_token"})
    body += fmt::format("&{}={}", name, percent_encoded(codec::text_member(user, name)));
  return body;
}

}  // namespace

GoogleToken::GoogleToken(Executor& executor, http::Client& client, std::string scope, VariableLookup environment)
    : executor_(executor),
      client_(client),
      scope_(std::move(scope)),
      environment_(std::move(environment)),
      tokens_(executor, [this] { return find(); }) {}

Task<GoogleToken::Found> GoogleToken::find() {
  if (const std::string file = environment_("GOOGLE_APPLICATION_CREDENTIALS"); !file.empty())
    co_return co_await of_account(file);
  std::string host = environment_("GCE_METADATA_HOST");
  if (host.empty()) host = "metadata.google.internal";
  http::Request request;
  request.url = fmt::format("http://{}/computeMetadata/v1/instance/service-accounts/default/token?scopes={}", host,
                            percent_encoded(scope_));
  request.headers = {{"Metadata-Flavor", "Google"}};
  co_return co_await ask(std::move(request), "GOOGLE_APPLICATION_CREDENTIALS is not set, and the metadata service");
}

Task<GoogleToken::Found> GoogleToken::of_account(std::string file) {
  const auto bad = [&](std::string_view what) {
    return store_fail(StoreErrorKind::denied, ErrorCause::bad_credentials,
                      fmt::format("{} (GOOGLE_APPLICATION_CREDENTIALS) {}", file, what));
  };
  const auto bytes = files::read_file(file, account_bytes_max);
  if (!bytes) co_return bad("cannot be read: " + bytes.error().message);
  const auto plain = codec::plain_text(as_text(*bytes));
  if (!plain) co_return bad("cannot be read: " + plain.error());
  const auto account = nlohmann::json::parse(*plain, nullptr, false);
  const bool is_user = codec::text_member(account, "type") == "authorized_user";
  if (!is_user && codec::text_member(account, "type") != "service_account")
    co_return bad(
        "is neither a service account's key nor the result of 'gcloud auth application-default login' without "
        "impersonation");
  std::string address = codec::text_member(account, "token_uri");
  if (is_user && address.empty()) address = "https://oauth2.googleapis.com/token";
  if (!address.starts_with("https://") && !address.starts_with("http://127.0.0.1:"))
    co_return bad("has no https URL in token_uri");
  if (is_user) co_return co_await ask(form_request(address, refresh_grant(account)), address);

  const auto now = std::chrono::duration_cast<std::chrono::seconds>(executor_.wall_now().time_since_epoch());
  const nlohmann::json header{{"alg", "RS256"}, {"typ", "JWT"}, {"kid", codec::text_member(account, "private_key_id")}};
  const nlohmann::json claim{{"iss", codec::text_member(account, "client_email")},
                             {"scope", scope_},
                             {"aud", address},
                             {"iat", now.count()},
                             {"exp", (now + token_lifetime).count()}};
  const std::string text = base64url(as_bytes(header.dump())) + "." + base64url(as_bytes(claim.dump()));
  const auto signature = sign_rsa(codec::text_member(account, "private_key"), text);
  if (!signature) co_return bad("has no valid RSA private key");
  const std::string body =
      fmt::format("grant_type={}&assertion={}.{}", percent_encoded("urn:ietf:params:oauth:grant-type:jwt-bearer"), text,
                  base64url(*signature));
  co_return co_await ask(form_request(address, body), address);
}

Task<GoogleToken::Found> GoogleToken::ask(http::Request request, std::string who) {
  const auto response = co_await client_.send(std::move(request));
  if (!response)
    co_return store_fail(StoreErrorKind::unavailable, fmt::format("cannot get an access token: {} is unreachable ({})",
                                                                  who, response.error().message));
  const auto answer = nlohmann::json::parse(as_text(response->body), nullptr, false);
  std::string token = codec::text_member(answer, "access_token");
  if (response->status != 200 || token.empty())
    co_return store_fail(kind_of_status(response->status),
                         fmt::format("cannot get an access token: {} returned {} {}", who, response->status,
                                     codec::text_member(answer, "error")));
  const std::int64_t seconds = answer.contains("expires_in") && answer["expires_in"].is_number_integer()
                                   ? std::clamp<std::int64_t>(answer["expires_in"].get<std::int64_t>(), 0, 86'400)
                                   : 0;
  co_return TemporaryCredentials<std::string>{std::move(token), executor_.wall_now() + std::chrono::seconds(seconds)};
}

}  // namespace zef::store
