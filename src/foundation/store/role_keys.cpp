#include "store/role_keys.h"

#include <fmt/core.h>

#include <nlohmann/json.hpp>
#include <pugixml.hpp>

#include "base/result.h"
#include "base/text.h"
#include "codec/json_member.h"
#include "store/errors.h"
#include "store/http_errors.h"
#include "store/profile_files.h"
#include "store/signing.h"

namespace zef::store {
namespace {

// `who` begins the lines for people.
Task<StoreResult<std::string>> ask(http::Client& client, http::Request request, std::string who) {
  const auto answer = co_await client.send(std::move(request));
  if (!answer)
    co_return store_fail(StoreErrorKind::unavailable, ErrorCause::bad_credentials,
                         fmt::format("no credentials: {} does not respond ({})", who, answer.error().message));
  if (answer->status != 200)
    co_return store_fail(kind_of_status(answer->status), ErrorCause::bad_credentials,
                         fmt::format("no credentials: {} returned {}", who, answer->status));
  co_return std::string(as_text(answer->body));
}

// `field` returns a field of the service's response by name.
template <class Field>
TemporaryKeys issued_keys(Field field, const char* token_name, std::string_view who) {
  SigningCredentials keys{field("AccessKeyId"), field("SecretAccessKey"), field(token_name)};
  if (keys.access_key.empty() || keys.secret_key.empty())
    return store_fail(StoreErrorKind::unavailable, ErrorCause::bad_credentials,
                      fmt::format("{} returned no credentials", who));
  return TemporaryCredentials<SigningCredentials>{std::move(keys), parse_time(field("Expiration"))};
}

TemporaryKeys keys_in_json(const std::string& text, std::string_view who) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  return issued_keys([&json](const char* name) { return codec::text_member(json, name); }, "Token", who);
}

// Keys go over plain http only from this machine, or from the addresses that Amazon's agents have.
bool is_trusted_without_tls(const std::string& url) {
  if (!url.starts_with("http://")) return url.starts_with("https://");
  return is_one_of(http::host_of(url),
                   {"169.254.170.2", "169.254.170.23", "[fd00:ec2::23]", "[::1]", "localhost", "127.0.0.1"});
}

}  // namespace

StoreResult<void> check_token_recipient(const std::string& url) {
  const std::string host = http::host_of(url);
  if (lower(url).starts_with("https://") || is_loopback(host)) return {};
  return store_fail(StoreErrorKind::denied, ErrorCause::bad_credentials,
                    fmt::format("{} would get a token in clear text: use an https:// address", host));
}

http::Request form_request(const std::string& url, std::string_view form) {
  return {http::Method::post, url, {{"Content-Type", "application/x-www-form-urlencoded"}}, content(to_bytes(form))};
}

StoreErrorKind kind_of_status(int status) {
  return status >= 500 || status == 429 ? StoreErrorKind::unavailable : StoreErrorKind::denied;
}

StoreResult<std::string> read_token(const std::string& path, std::string_view variable) {
  ZEF_TRY_ASSIGN(const auto& text, read_text_file(path));
  const std::string_view token = trimmed(text);
  if (token.empty())
    return store_fail(StoreErrorKind::denied, ErrorCause::bad_credentials,
                      fmt::format("the token file {} ({}) cannot be read, or is empty", path, variable));
  return std::string(token);
}

// ---- beside a container

bool container_lends_keys(const VariableLookup& environment) {
  return !environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").empty() ||
         !environment("AWS_CONTAINER_CREDENTIALS_FULL_URI").empty();
}

Task<TemporaryKeys> keys_of_container(http::Client& client, const CredentialOptions& options) {
  const std::string relative = options.environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const std::string url = relative.empty() ? options.environment("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                           : options.container_endpoint + relative;
  if (relative.empty() && !is_trusted_without_tls(url))
    co_return store_fail(StoreErrorKind::denied,
                         "AWS_CONTAINER_CREDENTIALS_FULL_URI: http is allowed only for this machine and the "
                         "container's agent; use https");
  std::string token = options.environment("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = options.environment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty())
    ZEF_CO_TRY_SET(token, read_token(file, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"));
  http::Request request{.url = url, .headers = {}};
  if (!token.empty()) request.headers.push_back({"Authorization", token});
  ZEF_CO_TRY_ASSIGN(const auto& text, co_await ask(client, std::move(request), "the container's credential service"));
  co_return keys_in_json(text, "the container's credential service");
}

// ---- of a machine

Task<TemporaryKeys> keys_of_machine(http::Client& client, const CredentialOptions& options) {
  constexpr std::string_view roles = "/latest/meta-data/iam/security-credentials/";
  const std::string who =
      fmt::format("neither the environment ({}ACCESS_KEY_ID) nor a file has any, and the machine's metadata service",
                  options.variable_prefix);
  std::string base = options.environment("AWS_EC2_METADATA_SERVICE_ENDPOINT");
  if (base.empty()) base = options.metadata_endpoint;
  while (base.ends_with('/')) base.pop_back();
  const auto request = [&base](http::Method method, std::string_view path, http::Header header) {
    return http::Request{.method = method, .url = fmt::format("{}{}", base, path), .headers = {std::move(header)}};
  };
  ZEF_CO_TRY_ASSIGN(const auto& token, co_await ask(client,
                                                    request(http::Method::put, "/latest/api/token",
                                                            {"X-aws-ec2-metadata-token-ttl-seconds", "300"}),
                                                    who));
  const http::Header proof{"X-aws-ec2-metadata-token", token};
  ZEF_CO_TRY_ASSIGN(const auto& listed,
                    co_await ask(client, request(http::Method::get, roles, proof), who + ", asked for a role,"));
  const std::string role(trimmed(std::string_view(listed).substr(0, listed.find('\n'))));
  ZEF_CO_TRY_ASSIGN(
      const auto& text,
      co_await ask(client, request(http::Method::get, fmt::format("{}{}", roles, percent_encoded(role)), proof), who));
  co_return keys_in_json(text, fmt::format("the metadata service, asked for the role \"{}\",", role));
}

// ---- of a web identity

namespace {

std::string token_service(const CredentialOptions& options) {
  for (const char* variable : {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"}) {
    std::string endpoint = options.environment(variable);
    while (endpoint.ends_with('/')) endpoint.pop_back();
    if (!endpoint.empty()) return endpoint;
  }
  return amazon_endpoint("sts", options.region);
}

TemporaryKeys keys_in_xml(const Bytes& body) {
  pugi::xml_document document;
  document.load_buffer(body.data(), body.size());
  const pugi::xml_node keys =
      document.child("AssumeRoleWithWebIdentityResponse").child("AssumeRoleWithWebIdentityResult").child("Credentials");
  return issued_keys([&keys](const char* name) { return keys.child_value(name); }, "SessionToken",
                     "the token service (STS)");
}

}  // namespace

Task<TemporaryKeys> keys_of_web_identity(http::Client& client, const CredentialOptions& options, WebIdentity identity) {
  ZEF_CO_TRY_ASSIGN(const auto& token, read_token(identity.token_file, "AWS_WEB_IDENTITY_TOKEN_FILE"));
  const QueryParameters form{{"Action", "AssumeRoleWithWebIdentity"},
                             {"Version", "2011-06-15"},
                             {"RoleArn", identity.role},
                             {"RoleSessionName", identity.session.empty() ? "zef" : identity.session},
                             {"WebIdentityToken", token}};
  ZEF_CO_TRY(check_token_recipient(token_service(options)));
  http::Request request = form_request(token_service(options) + "/", canonical_query(form));
  request.total_timeout = std::chrono::seconds(10);
  const auto answer = co_await client.send(std::move(request));
  if (!answer)
    co_return store_fail(
        StoreErrorKind::unavailable, ErrorCause::bad_credentials,
        fmt::format("no credentials: the token service (STS) does not respond ({})", answer.error().message));
  if (answer->status == 200) co_return keys_in_xml(answer->body);
  const ErrorResponse refusal = refusal_of(*answer);
  // STS reports InvalidIdentityToken also while it cannot fetch the issuer's keys.
  const bool passes =
      is_one_of(refusal.code, {"IDPCommunicationError", "Throttling", "ThrottlingException", "InvalidIdentityToken"});
  co_return store_fail(passes ? StoreErrorKind::unavailable : kind_of_status(answer->status),
                       credentials_cause(refusal),
                       fmt::format("the token service (STS) issued no keys of the role {} for the token in {} ({})",
                                   identity.role, identity.token_file, shown(refusal)));
}

}  // namespace zef::store
