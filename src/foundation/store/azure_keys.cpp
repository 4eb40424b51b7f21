#include "store/azure_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "codec/json_member.h"
#include "crypto/secret_text.h"
#include "store/errors.h"
#include "store/role_keys.h"
#include "store/signing.h"

namespace zef::store {
namespace {

bool has_federated_token(const VariableLookup& environment) {
  return std::ranges::all_of(std::array{"AZURE_FEDERATED_TOKEN_FILE", "AZURE_CLIENT_ID", "AZURE_TENANT_ID"},
                             [&](const char* name) { return !environment(name).empty(); });
}

bool has_managed_identity(const VariableLookup& environment) {
  return !environment("IDENTITY_ENDPOINT").empty() && !environment("IDENTITY_HEADER").empty();
}

StoreResult<http::Request> exchange_request(const VariableLookup& environment) {
  ZEF_TRY_ASSIGN(const auto& own, read_token(environment("AZURE_FEDERATED_TOKEN_FILE"), "AZURE_FEDERATED_TOKEN_FILE"));
  std::string authority = environment("AZURE_AUTHORITY_HOST");
  if (authority.empty()) authority = "https://login.microsoftonline.com";
  ZEF_TRY(check_token_recipient(authority));
  while (authority.ends_with('/')) authority.pop_back();
  const QueryParameters form{{"client_id", environment("AZURE_CLIENT_ID")},
                             {"scope", "https://storage.azure.com/.default"},
                             {"grant_type", "client_credentials"},
                             {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
                             {"client_assertion", own}};
  const std::string tenant = percent_encoded(environment("AZURE_TENANT_ID"));
  return form_request(fmt::format("{}/{}/oauth2/v2.0/token", authority, tenant), canonical_query(form));
}

StoreResult<http::Request> managed_identity_request(const VariableLookup& environment) {
  QueryParameters query{{"api-version", "2019-08-01"}, {"resource", "https://storage.azure.com/"}};
  if (std::string identity = environment("AZURE_CLIENT_ID"); !identity.empty())
    query.emplace_back("client_id", std::move(identity));
  return http::Request{.url = fmt::format("{}?{}", environment("IDENTITY_ENDPOINT"), canonical_query(query)),
                       .headers = {{"X-IDENTITY-HEADER", environment("IDENTITY_HEADER")}}};
}

// Entra ID states the seconds left; the managed identity service, which caches tokens, the Unix time of the end.
std::chrono::seconds lifetime_of(const nlohmann::json& token, WallTime now) {
  const auto seconds = [&token](const char* name) -> std::optional<std::int64_t> {
    if (token.contains(name) && token[name].is_number_integer()) return token[name].get<std::int64_t>();
    return parse_integer<std::int64_t>(codec::text_member(token, name));
  };
  constexpr std::int64_t day = 86'400;
  const std::int64_t began = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
  if (const auto end = seconds("expires_on")) return std::chrono::seconds(std::clamp(*end, began, began + day) - began);
  return std::chrono::seconds(std::clamp<std::int64_t>(seconds("expires_in").value_or(3600), 0, day));
}

}  // namespace

Result<AzureKeys> read_azure_keys(const std::string& key_file, const VariableLookup& environment) {
  std::string key = environment("AZURE_STORAGE_KEY");
  if (!key_file.empty()) {
    auto read = crypto::secret_text_from_file(key_file);
    if (!read) read.error().cause = ErrorCause::bad_credentials;
    ZEF_TRY_ASSIGN(const auto& file, std::move(read));
    key = trimmed(as_text(file.view()));
  }
  if (!key.empty()) {
    auto raw = from_base64(key);
    if (!raw)
      return fail(ErrorKind::invalid_input, "the Azure storage key is not base64; copy it again from the portal");
    return AzureKeys{.key = std::move(*raw), .sas_token = {}, .bearer = {}};
  }
  std::string token = environment("AZURE_STORAGE_SAS_TOKEN");
  if (token.starts_with('?')) token.erase(0, 1);
  return AzureKeys{.key = {}, .sas_token = std::move(token), .bearer = {}};
}

bool has_workload_identity(const VariableLookup& environment) {
  return has_federated_token(environment) || has_managed_identity(environment);
}

Task<StoreResult<TemporaryCredentials<AzureKeys>>> token_of_workload(http::Client& client, Clock& clock,
                                                                     const VariableLookup& environment) {
  const bool federated = has_federated_token(environment);
  ZEF_CO_TRY_ASSIGN(auto& request, federated ? exchange_request(environment) : managed_identity_request(environment));
  const std::string_view who = federated ? "Entra ID" : "the managed identity service (IDENTITY_ENDPOINT)";
  request.total_timeout = std::chrono::seconds(10);
  const WallTime asked = clock.wall_now();
  const auto answer = co_await client.send(std::move(request));
  if (!answer)
    co_return store_fail(StoreErrorKind::unavailable, ErrorCause::bad_credentials,
                         fmt::format("no credentials: {} does not respond ({})", who, answer.error().message));
  const auto json = nlohmann::json::parse(as_text(answer->body), nullptr, false);
  std::string token = codec::text_member(json, "access_token");
  if (answer->status != 200 || token.empty()) {
    const std::string why = codec::text_member(json, "error_description") + codec::text_member(json, "message");
    const std::string identity = environment("AZURE_CLIENT_ID");
    co_return store_fail(
        kind_of_status(answer->status),
        fmt::format("{} issued no token for the identity {} ({} {})", who,
                    identity.empty() ? "of this workload; set AZURE_CLIENT_ID if it is user-assigned" : identity,
                    answer->status, why.substr(0, why.find_first_of("\r\n"))));
  }
  co_return TemporaryCredentials<AzureKeys>{{.key = {}, .sas_token = {}, .bearer = std::move(token)},
                                            asked + lifetime_of(json, asked)};
}

}  // namespace zef::store
