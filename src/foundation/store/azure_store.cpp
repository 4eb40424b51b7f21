#include "store/azure_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <pugixml.hpp>
#include <utility>

#include "base/text.h"
#include "http/client.h"
#include "store/errors.h"
#include "store/http_store.h"
#include "store/keys.h"
#include "store/role_keys.h"
#include "store/signing.h"

namespace zef::store {
namespace {

constexpr std::string_view api_version = "2021-12-02";
constexpr std::string_view start_from_version = "2026-02-06";  // the first whose listings take startFrom
constexpr std::size_t azure_page_max = 5000;

class AzureStore final : public HttpStore {
 public:
  AzureStore(AzureOptions options, Executor& executor, std::unique_ptr<http::Client> client,
             std::unique_ptr<http::Client> login)
      : HttpStore(executor, options.total_timeout),
        options_(std::move(options)),
        client_(std::move(client)),
        login_(std::move(login)),
        keys_(executor, [this] { return find_keys(); }) {}

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override;
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override;
  Task<StoreResult<std::monostate>> del(std::string key) override;
  Task<StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                   std::size_t limit) override;
  Task<BucketHazards> hazards() override;
  [[nodiscard]] std::optional<WallTime> keys_end() override { return keys_.end(); }

 private:
  Task<StoreResult<http::Response>> send(HttpCall call) override;
  Task<StoreResult<TemporaryCredentials<AzureKeys>>> find_keys();
  [[nodiscard]] http::Request signed_request(const HttpCall& call, const AzureKeys& keys) const;
  [[nodiscard]] bool has_no_object(const http::Response& response) const override {
    return response.status == 404 && is_one_of(refusal_of(response).code, {"BlobNotFound", "ResourceNotFound"});
  }
  // The ETag with its quotes.
  [[nodiscard]] Tag tag_of(const http::Response& response) const override {
    return {std::string(response.header("etag"))};
  }
  template <class Written>
  [[nodiscard]] StoreResult<Written> written(const http::Response& response) const {
    if (response.status == 201 && !tag_of(response).text.empty()) return Written{tag_of(response)};
    return store_fail(StoreErrorKind::ambiguous, "the store accepted the blob but returned no version (ETag)");
  }
  [[nodiscard]] StoreError error_of(const http::Response& response, bool writes) const override {
    return azure_error(refusal_of(response), writes, options_);
  }

  const AzureOptions options_;
  std::unique_ptr<http::Client> client_;
  std::unique_ptr<http::Client> login_;  // for the token of a workload; trusts whom the machine trusts
  bool has_start_from_ = true;           // until the server refuses it. One that ignores it only lists more
  RenewedKeys<AzureKeys> keys_;          // last: its tasks use all of the above
};

// Azurite gives this refusal another code than Azure does, so only its message shows it.
bool failed_to_authenticate(const ErrorResponse& refusal) {
  return is_one_of(refusal.code, {"AuthenticationFailed", "InvalidAuthenticationInfo"}) ||
         refusal.message.contains("failed to authenticate");
}

// Azure reports a wrong clock as AuthenticationFailed, and names the time only in its message.
bool blames_clock(const ErrorResponse& refusal) {
  return refusal.status == 403 &&
         (refusal.code == "RequestDateTooOld" || refusal.message.contains("Request date header too old") ||
          refusal.message.contains("x-ms-date"));
}

Task<StoreResult<http::Response>> AzureStore::send(HttpCall call) {
  return send_with_keys(
      *client_, keys_, [this, call = std::move(call)](const auto& keys) { return signed_request(call, keys); },
      [](const http::Response& answer) { return answer.status == 401 || answer.status == 403; });
}

Task<StoreResult<TemporaryCredentials<AzureKeys>>> AzureStore::find_keys() {
  auto read = read_azure_keys(options_.key_file, options_.environment);
  if (!read) co_return store_fail(StoreErrorKind::denied, read.error().cause, std::move(read.error().message));
  if (*read != AzureKeys{} || !login_) co_return TemporaryCredentials<AzureKeys>{std::move(*read), std::nullopt};
  co_return co_await token_of_workload(*login_, executor_, options_.environment);
}

http::Request AzureStore::signed_request(const HttpCall& call, const AzureKeys& keys) const {
  ObjectLocation location = location_of(options_, call.key);
  if (call.of_account) location.path.resize(location.path.size() - options_.container.size());
  std::vector<http::Header> headers = call.headers;
  if (call.method == http::Method::put)
    headers.insert(headers.end(), {{"x-ms-blob-type", "BlockBlob"}, {"Content-Type", "application/octet-stream"}});
  const bool starts_from = std::ranges::count(call.query, "startFrom", &QueryParameters::value_type::first) > 0;
  headers.push_back({"x-ms-version", std::string(starts_from ? start_from_version : api_version)});
  headers.push_back({"x-ms-date", http_time(executor_.wall_now())});
  if (call.writes_public_head()) headers.push_back({"x-ms-blob-cache-control", "no-store"});
  std::string query = canonical_query(call.query);
  if (!keys.bearer.empty()) {
    headers.push_back({"Authorization", "Bearer " + keys.bearer});
  } else if (keys.key.empty()) {
    query += (query.empty() ? "" : "&") + keys.sas_token;
  } else {
    const std::string text = azure_text_to_sign(options_.account,
                                                {.method = http::name_of(call.method),
                                                 .body_size = call.body ? call.body->size() : 0,
                                                 .path = location.path,
                                                 .query = call.query},
                                                headers);
    headers.push_back(azure_authorization(options_.account, keys.key, text));
  }
  return call.request(location, query, std::move(headers));
}

Task<StoreResult<PutIfAbsent>> AzureStore::put_if_absent(std::string key, Content bytes) {
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await put(std::move(key), std::move(bytes), {"If-None-Match", "*"}));
  if (answer.status < 300) co_return written<Created>(answer);
  if (is_one_of(refusal_of(answer).code, {"BlobAlreadyExists", "ConditionNotMet"})) co_return Exists{};
  co_return std::unexpected(error_of(answer, true));
}

Task<StoreResult<PutIfMatch>> AzureStore::put_if_match(std::string key, Content bytes, Tag tag) {
  std::string etag = tag.text.starts_with('"') ? std::move(tag.text) : fmt::format("\"{}\"", tag.text);
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await put(std::move(key), std::move(bytes), {"If-Match", std::move(etag)}));
  if (answer.status < 300) co_return written<Updated>(answer);
  if (refusal_of(answer).code == "ConditionNotMet" || has_no_object(answer)) co_return Mismatch{};
  co_return std::unexpected(error_of(answer, true));
}

Task<StoreResult<std::monostate>> AzureStore::del(std::string key) {
  if (auto bad = check_key(key)) co_return std::unexpected(std::move(*bad));
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await send(HttpCall::of(http::Method::del, std::move(key))));
  if (answer.status == 202 || has_no_object(answer)) co_return std::monostate{};
  co_return std::unexpected(error_of(answer, true));
}

// A server without startFrom lists from the beginning, so keys up to `start_after` are filtered out here.
Task<StoreResult<std::vector<std::string>>> AzureStore::list(std::string prefix, std::string start_after,
                                                             std::size_t limit) {
  if (auto bad = check_key_prefix(prefix)) co_return std::unexpected(std::move(*bad));
  std::vector<std::string> keys;
  std::string marker;
  while (keys.size() < limit) {
    const std::size_t wanted = start_after.empty() ? std::min(azure_page_max, limit - keys.size()) : azure_page_max;
    HttpCall call{.query = {{"restype", "container"}, {"comp", "list"}, {"maxresults", std::to_string(wanted)}},
                  .headers = {}};
    if (!(options_.prefix + prefix).empty()) call.query.emplace_back("prefix", options_.prefix + prefix);
    if (!marker.empty()) call.query.emplace_back("marker", marker);
    const bool starts_from = has_start_from_ && start_after > prefix && start_after.starts_with(prefix);
    if (starts_from) call.query.emplace_back("startFrom", options_.prefix + start_after);  // inclusive
    ZEF_CO_TRY_ASSIGN(const auto& answer, co_await send(std::move(call)));
    if (starts_from && answer.status == 400) {
      has_start_from_ = false;
      continue;
    }
    if (answer.status != 200) co_return std::unexpected(error_of(answer, false));
    pugi::xml_document document;
    const bool whole = document.load_buffer(answer.body.data(), answer.body.size());
    const pugi::xml_node page = document.child("EnumerationResults");
    if (!whole || !page) co_return store_fail(StoreErrorKind::corrupt, "cannot parse the store's blob listing");
    for (const pugi::xml_node blob : page.child("Blobs").children("Blob")) {
      std::string_view name = blob.child_value("Name");
      if (!name.starts_with(options_.prefix)) continue;
      name.remove_prefix(options_.prefix.size());
      // What others put there under names that are no keys of ours is not ours to show.
      if (name > start_after && keys.size() < limit && !check_key(name)) keys.emplace_back(name);
    }
    marker = page.child_value("NextMarker");
    if (marker.empty()) break;
  }
  co_return keys;
}

// Lifecycle rules belong to the management API, which these credentials do not open.
Task<BucketHazards> AzureStore::hazards() {
  const auto container = co_await send({.query = {{"restype", "container"}}, .headers = {}});
  const auto service =
      co_await send({.query = {{"restype", "service"}, {"comp", "properties"}}, .headers = {}, .of_account = true});
  co_return azure_hazards(container.value_or(http::Response{}), service ? as_text(service->body) : "");
}

}  // namespace

StoreError azure_error(const ErrorResponse& refusal, bool writes, const AzureOptions& options) {
  const std::string text = shown(refusal);
  const std::string_view code = refusal.code;
  const auto denied = [&text](ErrorCause cause, std::string_view what_to_do) {
    return StoreError{StoreErrorKind::denied, fmt::format("{} ({})", what_to_do, text), cause};
  };
  if (is_one_of(code, {"ServerBusy", "AccountBeingCreated"}) || refusal.status == 429)
    return throttling(refusal, writes);
  if (refusal.status == 404 && code.empty()) return unrouted(refusal, writes);
  if (is_one_of(code, {"Md5Mismatch", "ContainerBeingDeleted", "PendingCopyOperation"}))
    return {StoreErrorKind::unavailable, text};
  if (refusal.status == 507 || code == "InsufficientStorage")
    return {writes ? StoreErrorKind::ambiguous : StoreErrorKind::unavailable,
            fmt::format("{}: free some space ({})", advice::full, text), ErrorCause::store_unwritable};
  if (refusal.status == 408 || (refusal.status >= 500 && refusal.status != 501))
    return {writes ? StoreErrorKind::ambiguous : StoreErrorKind::unavailable, text};
  if (is_one_of(code, {"ContainerNotFound", "ResourceNotFound"}) || refusal.status == 404)
    return denied(ErrorCause::none,
                  fmt::format("there is no container \"{}\" in account {}: create it, or correct the URL",
                              options.container, options.account));
  if (blames_clock(refusal)) return denied(ErrorCause::clock_skew, advice::wrong_clock);
  if (is_one_of(code, {"BlobArchived", "BlobBeingRehydrated"}))
    return denied(ErrorCause::object_archived, advice::archived);
  if (code.starts_with("BlobImmutableDueTo")) return denied(ErrorCause::object_locked, advice::locked);
  if (code == "AccountIsDisabled") return {StoreErrorKind::denied, text};
  if (failed_to_authenticate(refusal))
    return denied(
        ErrorCause::bad_credentials,
        !options.keys.key.empty()
            ? "the storage key is wrong or belongs to another account, or the clock of this machine is wrong"
        : !options.keys.sas_token.empty()
            ? "the SAS token is wrong, has expired, or is for another account or container"
            : "the workload identity's token was rejected: check that its tenant is that of the storage account");
  if (code == "KeyBasedAuthenticationNotPermitted")
    return denied(ErrorCause::bad_credentials,
                  "the storage account forbids its keys, and SAS tokens that they sign: use an identity, or allow "
                  "shared key access");
  if (code == "AuthorizationSourceIPMismatch")
    return denied(ErrorCause::bad_credentials, "the SAS token does not allow this machine's IP address");
  if (code == "AuthorizationFailure")
    return denied(
        ErrorCause::none,
        fmt::format(
            "account {} refuses this machine: allow its network in the account's firewall, or use a private endpoint",
            options.account));
  if (refusal.status == 403 || refusal.status == 401)
    return denied(ErrorCause::bad_credentials,
                  fmt::format("{} in container \"{}\": grant read, add, create, write, delete "
                              "and list (for an identity: the role Storage Blob Data Contributor)",
                              advice::lacks_permission, options.container));
  return {StoreErrorKind::denied, text, credentials_cause(refusal)};
}

Result<std::unique_ptr<ObjectStore>> make_azure_store(Executor& executor, AzureOptions options) {
  if (const auto safe = check_token_recipient(options.endpoint); options.keys.key.empty() && !safe)
    return fail(ErrorKind::invalid_input, safe.error().message);
  ZEF_TRY_ASSIGN(auto& client,
                 http::Client::make(executor, store_client_options(options.ca_file, options.total_timeout)));
  std::unique_ptr<http::Client> login;
  if (options.keys == AzureKeys{}) ZEF_TRY_SET(login, http::Client::make(executor, {.body_max = 1U << 20}));
  return std::make_unique<AzureStore>(std::move(options), executor, std::move(client), std::move(login));
}

}  // namespace zef::store
