#include "store/credentials.h"

#include <fmt/core.h>

#include <cstdlib>
#include <fstream>
#include <optional>

#include "store/errors.h"
#include "store/google_token.h"
#include "store/profile_files.h"
#include "store/role_keys.h"

namespace zef::store {
namespace {

using namespace std::chrono_literals;

bool has_keys(const ProfileSettings& settings) {
  return settings.contains("aws_access_key_id") || settings.contains("aws_secret_access_key");
}

std::string value_of(const ProfileSettings& settings, std::string_view name) {
  const auto found = settings.find(name);
  return found == settings.end() ? std::string() : found->second;
}

// The profile's credential source, if only Amazon's tools support it; else "". Keys in the same profile take
// precedence, because other tools export them there. The exception is long-term keys beside a role: they belong to the
// user who may assume the role.
std::string unsupported_source(const ProfileSettings& settings) {
  const auto has = [&settings](std::string_view name) { return !value_of(settings, name).empty(); };
  if (has_keys(settings) && has("aws_session_token")) return "";
  if (has("role_arn") && !has("web_identity_token_file"))
    for (const char* name : {"source_profile", "credential_source"})
      if (has(name)) return fmt::format("role_arn and {}", name);
  if (has_keys(settings)) return "";
  for (const char* name : {"sso_session", "sso_start_url", "credential_process", "login_session"})
    if (has(name)) return name;
  return "";
}

// Keys in the environment. Empty if there are none.
StoreResult<std::optional<SigningCredentials>> from_environment(const CredentialOptions& options) {
  const auto value = [&options](const char* name) { return options.environment(options.variable_prefix + name); };
  SigningCredentials keys{value("ACCESS_KEY_ID"), value("SECRET_ACCESS_KEY"), value("SESSION_TOKEN")};
  if (keys.access_key.empty() && keys.secret_key.empty()) return std::nullopt;
  if (keys.access_key.empty() || keys.secret_key.empty())
    return store_fail(
        StoreErrorKind::denied,
        fmt::format("{0}ACCESS_KEY_ID and {0}SECRET_ACCESS_KEY must be set together, but only one of them is set",
                    options.variable_prefix));
  return keys;
}

}  // namespace

VariableLookup process_environment() {
  return [](const std::string& name) {
    const char* const value = std::getenv(name.c_str());
    return std::string(value == nullptr ? "" : value);
  };
}

Result<std::unique_ptr<CredentialSource>> CredentialSource::make(Executor& executor, CredentialOptions options) {
  std::unique_ptr<http::Client> client;
  if (options.roles || options.google_identity) {
    std::string authorities = options.environment("AWS_CA_BUNDLE");
    if (!std::ifstream(authorities).good()) authorities.clear();  // most need none of these services
    ZEF_TRY_SET(client, http::Client::make(executor, {.ca_file = std::move(authorities),
                                                      .connect_timeout = 1s,
                                                      .total_timeout = 3s,
                                                      .body_max = 65536}));
  }
  return std::unique_ptr<CredentialSource>(new CredentialSource(executor, std::move(options), std::move(client)));
}

CredentialSource::CredentialSource(Executor& executor, CredentialOptions options, std::unique_ptr<http::Client> client)
    : executor_(executor),
      options_(std::move(options)),
      client_(std::move(client)),
      keys_(executor, [this] { return find(); }) {}

Task<CredentialSource::Found> CredentialSource::from_google() {
  GoogleToken source(executor_, *client_, "https://www.googleapis.com/auth/devstorage.read_write",
                     options_.environment);
  ZEF_CO_TRY_ASSIGN(auto& token, co_await source.find());
  co_return TemporaryCredentials<SigningCredentials>{{"", "", std::move(token.keys)}, token.expires};
}

Task<CredentialSource::Found> CredentialSource::find() {
  if (options_.google_identity) co_return co_await from_google();
  if (!options_.profile.empty()) co_return co_await from_profile(options_.profile);
  ZEF_CO_TRY_ASSIGN(const auto& in_environment, from_environment(options_));
  if (in_environment) co_return TemporaryCredentials<SigningCredentials>{*in_environment, std::nullopt};

  const auto variable = [this](const char* name) { return options_.environment(name); };
  if (const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"); client_ && !file.empty()) {
    const std::string role = variable("AWS_ROLE_ARN");
    if (role.empty())
      co_return store_fail(StoreErrorKind::denied,
                           "AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN, the role to assume, is not");
    co_return co_await keys_of_web_identity(*client_, options_, {role, file, variable("AWS_ROLE_SESSION_NAME")});
  }

  const std::string named = options_.environment(options_.variable_prefix + "PROFILE");
  const ProfileFiles files = profile_files(options_.environment, options_.variable_prefix);
  ZEF_CO_TRY_ASSIGN(const auto& profile, read_profile(files, named.empty() ? std::string_view("default") : named));
  // A default profile may hold other settings only, such as the region.
  const auto lends = [](const ProfileSettings& settings) {
    return settings.contains("role_arn") || !unsupported_source(settings).empty();
  };
  if (!named.empty() || (profile && (has_keys(*profile) || (client_ && lends(*profile)))))
    co_return co_await from_profile(named.empty() ? "default" : named);

  if (client_ && container_lends_keys(options_.environment)) co_return co_await keys_of_container(*client_, options_);
  const std::string disabled = variable("AWS_EC2_METADATA_DISABLED");
  if (client_ && disabled != "true" && disabled != "TRUE" && disabled != "True")
    co_return co_await keys_of_machine(*client_, options_);
  co_return store_fail(
      StoreErrorKind::denied, ErrorCause::bad_credentials,
      fmt::format("no credentials: set {0}ACCESS_KEY_ID and {0}SECRET_ACCESS_KEY, or write them to {1}",
                  options_.variable_prefix, files.credentials));
}

Task<CredentialSource::Found> CredentialSource::from_profile(std::string profile) {
  const ProfileFiles files = profile_files(options_.environment, options_.variable_prefix);
  ZEF_CO_TRY_ASSIGN(const auto& settings, read_profile(files, profile));
  if (!settings)
    co_return store_fail(
        StoreErrorKind::denied, ErrorCause::bad_credentials,
        fmt::format("neither {} nor {} has a readable profile [{}]", files.credentials, files.config, profile));
  if (const std::string source = unsupported_source(*settings); client_ && !source.empty())
    co_return store_fail(
        StoreErrorKind::denied,
        fmt::format(
            "profile [{0}] gets its keys by {1}, which is not supported: write aws_access_key_id and "
            "aws_secret_access_key into a profile of {2}, or omit the profile if the machine or pod has a role; the "
            "temporary keys from 'aws configure export-credentials --profile {0} --format env' also work{3}",
            profile, source, files.credentials,
            options_.profile.empty() ? "" : ", if the store's URL names no profile"));
  const std::string token_file = value_of(*settings, "web_identity_token_file");
  if (client_ && !has_keys(*settings) && !token_file.empty())
    co_return co_await keys_of_web_identity(
        *client_, options_, {value_of(*settings, "role_arn"), token_file, value_of(*settings, "role_session_name")});
  SigningCredentials keys{value_of(*settings, "aws_access_key_id"), value_of(*settings, "aws_secret_access_key"),
                          value_of(*settings, "aws_session_token")};
  if (keys.access_key.empty() || keys.secret_key.empty())
    co_return store_fail(
        StoreErrorKind::denied,
        fmt::format("{}: profile [{}] lacks aws_access_key_id or aws_secret_access_key (or role_arn and "
                    "web_identity_token_file)",
                    files.credentials, profile));
  co_return TemporaryCredentials<SigningCredentials>{std::move(keys), std::nullopt};
}

}  // namespace zef::store
