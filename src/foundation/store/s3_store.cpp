#include "store/s3_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <pugixml.hpp>
#include <utility>

#include "base/backoff.h"
#include "base/concurrent.h"
#include "base/log.h"
#include "base/text.h"
#include "crypto/sha256.h"
#include "http/client.h"
#include "store/errors.h"
#include "store/http_errors.h"
#include "store/http_store.h"
#include "store/keys.h"
#include "store/role_keys.h"
#include "store/s3_errors.h"
#include "store/signing.h"

namespace zef::store {
namespace {

// A page of a list holds at most this many, whatever is asked for.
constexpr std::size_t page_max = 1000;

std::string_view without_quotes(std::string_view etag) {
  if (etag.starts_with("W/")) etag.remove_prefix(2);
  if (etag.size() >= 2 && etag.front() == '"' && etag.back() == '"') etag = etag.substr(1, etag.size() - 2);
  return etag;
}

bool is_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

class S3Store final : public HttpStore {
 public:
  S3Store(S3Options options, Executor& executor, std::unique_ptr<http::Client> client,
          std::unique_ptr<CredentialSource> credentials)
      : HttpStore(executor, options.total_timeout),
        options_(std::move(options)),
        location_{options_.bucket, options_.endpoint, options_.region},
        client_(std::move(client)),
        credentials_(std::move(credentials)) {}

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override;
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override;
  Task<StoreResult<std::monostate>> del(std::string key) override;
  Task<StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                   std::size_t limit) override;
  Task<StoreResult<std::monostate>> check_settings() override;
  Task<BucketHazards> hazards() override;
  [[nodiscard]] std::optional<WallTime> keys_end() override { return credentials_->end(); }

 private:
  struct Setting {
    std::optional<std::string> text{};  // "" if the bucket has no such setting
    bool is_denied = false;
    bool has_failed = false;  // another try may succeed
  };
  Task<Setting> read_setting(std::string name);
  Task<std::string> read_google_bucket();
  Task<StoreResult<http::Response>> send(HttpCall call) override;
  [[nodiscard]] http::Request signed_request(const HttpCall& call, const SigningCredentials& keys) const;
  Task<StoreResult<PutIfMatch>> put_on_condition(std::string key, Content bytes, http::Header condition);
  [[nodiscard]] StoreError error_of(const http::Response& response, bool writes) const override;
  [[nodiscard]] bool google() const { return options_.dialect == S3Dialect::google; }
  [[nodiscard]] bool has_no_object(const http::Response& response) const override {
    // Not every compatible store says NoSuchKey, but only a proxy gives no code.
    return response.status == 404 && !is_one_of(refusal_of(response).code, {"", "NoSuchBucket"});
  }
  template <class Written>
  [[nodiscard]] StoreResult<Written> written(const http::Response& response) const {
    if (response.status != 200) return std::unexpected(error_of(response, true));
    if (Tag tag = tag_of(response); !tag.text.empty()) return Written{std::move(tag)};
    return store_fail(StoreErrorKind::ambiguous, "the store accepted the object but returned no version (ETag)");
  }
  [[nodiscard]] Tag tag_of(const http::Response& response) const override {
    return {std::string(google() ? response.header("x-goog-generation") : without_quotes(response.header("etag")))};
  }

  const S3Options options_;
  const S3Location location_;
  std::unique_ptr<http::Client> client_;
  std::unique_ptr<CredentialSource> credentials_;
  std::optional<bool> quote_etags_ = options_.quote_etags;  // empty if not known yet
};

Task<StoreResult<http::Response>> S3Store::send(HttpCall call) {
  return send_with_keys(
      *client_, *credentials_, [this, call = std::move(call)](const auto& keys) { return signed_request(call, keys); },
      [](const http::Response& answer) {
        return answer.status >= 400 && answer.status < 500 && refuses_credentials(refusal_of(answer));
      });
}

http::Request S3Store::signed_request(const HttpCall& call, const SigningCredentials& keys) const {
  std::vector<http::Header> headers = call.headers;
  const crypto::Hash hash = crypto::sha256(call.body ? ByteView(*call.body) : ByteView());
  const bool puts = call.method == http::Method::put;
  if (puts && options_.checksum && !google()) headers.push_back({"x-amz-checksum-sha256", base64(hash.view())});
  if (options_.requester_pays) headers.push_back({"x-amz-request-payer", "requester"});
  if (puts) headers.push_back({"Content-Type", "application/octet-stream"});
  if (call.writes_public_head()) headers.push_back({"Cache-Control", "no-store"});
  const ObjectLocation location = location_of(options_, call.key);
  const std::string host = location.host();
  const std::string query = canonical_query(call.query);
  if (options_.credentials.google_identity) {
    headers.push_back({"Authorization", "Bearer " + keys.session_token});
    return call.request(location, query, std::move(headers));
  }
  sign_v4(google() ? google_signature : aws_signature, options_.region, keys, executor_.wall_now(),
          {.method = http::name_of(call.method),
           .host = host,
           .path = location.path,
           .query = call.query,
           .body_sha256_hex = hash.hex()},
          headers);
  return call.request(location, query, std::move(headers));
}

StoreError S3Store::error_of(const http::Response& response, bool writes) const {
  ErrorResponse refusal = refusal_of(response);
  const bool lacks_role = response.status == 403 && is_one_of(refusal.code, {"", "AccessDenied"});
  if (options_.credentials.google_identity && (response.status == 401 || lacks_role))
    return {StoreErrorKind::denied,
            fmt::format("{} in bucket \"{}\": give the service account the role Storage Object Admin there ({})",
                        advice::lacks_permission, options_.bucket, shown(refusal)),
            ErrorCause::bad_credentials};
  if (refusal.code.empty() && response.status == 301) refusal.code = "PermanentRedirect";
  if (refusal.code.empty() && response.status == 307) refusal.code = "TemporaryRedirect";
  return s3_error(refusal, writes, location_);
}

Task<StoreResult<PutIfAbsent>> S3Store::put_if_absent(std::string key, Content bytes) {
  auto condition = google() ? http::Header{"x-goog-if-generation-match", "0"} : http::Header{"If-None-Match", "*"};
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await put(std::move(key), std::move(bytes), std::move(condition)));
  if (answer.status == 412) co_return Exists{};
  co_return written<Created>(answer);
}

Task<StoreResult<PutIfMatch>> S3Store::put_if_match(std::string key, Content bytes, Tag tag) {
  // No object of Google's ever has generation 1: they count microseconds.
  if (google())
    co_return co_await put_on_condition(
        std::move(key), std::move(bytes),
        {"x-goog-if-generation-match", is_number(tag.text) && tag.text != "0" ? tag.text : "1"});
  const auto condition = [&tag](bool quoted) {
    return http::Header{"If-Match", quoted ? fmt::format("\"{}\"", tag.text) : tag.text};
  };
  auto outcome = co_await put_on_condition(key, bytes, condition(quote_etags_.value_or(true)));
  if (!outcome || quote_etags_) co_return outcome;
  if (std::holds_alternative<Mismatch>(*outcome)) {
    // Ceph's gateway, and who runs it, want ETags without quotes. It may be that: the version that is asked for is
    // there.
    ZEF_CO_TRY_ASSIGN(const auto& there, co_await head(key));
    if (!there || there->tag != tag) co_return Mismatch{};
    outcome = co_await put_on_condition(std::move(key), std::move(bytes), condition(false));
    if (outcome && std::holds_alternative<Updated>(*outcome)) quote_etags_ = false;
    co_return outcome;
  }
  quote_etags_ = true;
  co_return outcome;
}

Task<StoreResult<PutIfMatch>> S3Store::put_on_condition(std::string key, Content bytes, http::Header condition) {
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await put(std::move(key), std::move(bytes), std::move(condition)));
  if (answer.status == 412 || has_no_object(answer)) co_return Mismatch{};
  co_return written<Updated>(answer);
}

Task<StoreResult<std::monostate>> S3Store::del(std::string key) {
  if (auto bad = check_key(key)) co_return std::unexpected(std::move(*bad));
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await send(HttpCall::of(http::Method::del, std::move(key))));
  if (answer.status == 200 || answer.status == 204 || has_no_object(answer)) co_return std::monostate{};
  co_return std::unexpected(error_of(answer, true));
}

Task<StoreResult<std::vector<std::string>>> S3Store::list(std::string prefix, std::string start_after,
                                                          std::size_t limit) {
  if (auto bad = check_key_prefix(prefix)) co_return std::unexpected(std::move(*bad));
  std::vector<std::string> keys;
  std::string next;
  while (keys.size() < limit) {
    HttpCall call{.query = {{"list-type", "2"},
                            {"prefix", options_.prefix + prefix},
                            {"max-keys", std::to_string(std::min(page_max, limit - keys.size()))}},
                  .headers = {}};
    if (!next.empty()) {
      call.query.emplace_back("continuation-token", next);
    } else if (!start_after.empty()) {
      call.query.emplace_back("start-after", options_.prefix + start_after);
    }
    ZEF_CO_TRY_ASSIGN(const auto& answer, co_await send(std::move(call)));
    if (answer.status != 200) co_return std::unexpected(error_of(answer, false));
    pugi::xml_document document;
    const bool whole = document.load_buffer(answer.body.data(), answer.body.size());
    const pugi::xml_node page = document.child("ListBucketResult");
    if (!whole || !page) co_return store_fail(StoreErrorKind::corrupt, "cannot parse the store's key listing");
    for (const pugi::xml_node item : page.children("Contents")) {
      const std::string_view key = item.child_value("Key");
      // What others put there under names that are no keys of ours is not ours to show.
      if (key.starts_with(options_.prefix) && !check_key(key.substr(options_.prefix.size())))
        keys.emplace_back(key.substr(options_.prefix.size()));
    }
    next = page.child_value("NextContinuationToken");
    if (std::string_view(page.child_value("IsTruncated")) != "true") break;
    if (next.empty())
      co_return store_fail(StoreErrorKind::corrupt,
                           "the store's key listing is truncated but has no continuation token");
  }
  co_return keys;
}

Task<StoreResult<std::monostate>> S3Store::check_settings() {
  if (google()) co_return std::monostate{};
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await send({.query = {{"versioning", ""}}, .headers = {}}));
  if (answer.header("server").starts_with("MinIO"))
    log::warning("store",
                 "{} is MinIO: releases before November 2025 ignore conditions while they have no read quorum, so "
                 "votes are not safe there (docs/operate/object-stores.md)",
                 options_.endpoint);
  if (answer.status != 200) {
    // The credentials may not allow reading this setting; the probe of the conditions follows in any case.
    const ErrorResponse refusal = refusal_of(answer);
    if (refusal.code == "AccessDenied" || refusal.status == 501) co_return std::monostate{};
    co_return std::unexpected(error_of(answer, false));
  }
  pugi::xml_document document;
  document.load_buffer(answer.body.data(), answer.body.size());
  const std::string_view status = document.child("VersioningConfiguration").child_value("Status");
  if (!status.empty() && !options_.of_amazon)
    co_return store_fail(
        StoreErrorKind::invalid,
        fmt::format(
            "bucket \"{}\" at {} has versioning ({}): conditional writes do not hold there, so votes would not be "
            "safe; use a bucket that never had versioning",
            options_.bucket, options_.endpoint, status));
  co_return std::monostate{};
}

Task<S3Store::Setting> S3Store::read_setting(std::string name) {
  constexpr int tries_max = 4;
  const HttpCall call{.query = {{std::move(name), ""}}, .headers = {}};
  Backoff delays(std::chrono::milliseconds(100), std::chrono::seconds(1));
  for (int tries = 0; tries < tries_max; ++tries) {
    if (tries > 0) co_await sleep_for(executor_, delays.take());
    const auto answer = co_await send(call);
    if (!answer || answer->status == 408 || answer->status == 429 || (answer->status >= 500 && answer->status != 501))
      continue;
    if (answer->status != 200 && is_one_of(refusal_of(*answer).code, {"RequestTimeout", "OperationAborted"})) continue;
    if (answer->status == 200) co_return Setting{.text = std::string(as_text(answer->body))};
    if (answer->status == 404 && !refusal_of(*answer).code.empty()) co_return Setting{.text = ""};
    co_return Setting{.is_denied = answer->status == 403};
  }
  co_return Setting{.has_failed = true};
}

// Only the JSON API reports retention and soft deletion, and it accepts no HMAC keys.
Task<std::string> S3Store::read_google_bucket() {
  if (!options_.credentials.google_identity) co_return "";
  const auto keys = co_await credentials_->get();
  if (!keys) co_return "";
  const auto answer =
      co_await client_->send({.url = fmt::format("{}/storage/v1/b/{}", options_.endpoint, options_.bucket),
                              .headers = {{"Authorization", "Bearer " + keys->session_token}}});
  co_return answer && answer->status == 200 ? std::string(as_text(answer->body)) : std::string();
}

Task<BucketHazards> S3Store::hazards() {
  Concurrent rules(executor_, read_setting("lifecycle"));
  S3Settings settings;
  std::string bucket;
  if (google()) {
    bucket = co_await read_google_bucket();
  } else {
    Concurrent lock(executor_, read_setting("object-lock"));
    settings.versioning = (co_await read_setting("versioning")).text;
    settings.object_lock = (co_await lock.result()).text;
  }
  const Setting lifecycle = co_await rules.result();
  settings.lifecycle = lifecycle.text;
  BucketHazards found = google() ? google_hazards(lifecycle.text.value_or(""), bucket, options_.prefix)
                                 : s3_hazards(settings, options_.prefix);
  if (lifecycle.has_failed) found.push_back(unread_rules());
  if (lifecycle.is_denied)
    found.push_back({BucketHazard::Harm::unknown,
                     fmt::format("the credentials may not read the bucket's lifecycle rules, so one that deletes "
                                 "objects would go unnoticed: grant {}",
                                 google() ? "storage.buckets.get, as in the role Storage Legacy Bucket Reader"
                                          : "s3:GetLifecycleConfiguration")});
  co_return found;
}

}  // namespace

Result<std::unique_ptr<ObjectStore>> make_s3_store(Executor& executor, S3Options options) {
  if (const auto safe = check_token_recipient(options.endpoint); options.credentials.google_identity && !safe)
    return fail(ErrorKind::invalid_input, safe.error().message);
  ZEF_TRY_ASSIGN(auto& client,
                 http::Client::make(executor, store_client_options(options.ca_file, options.total_timeout)));
  ZEF_TRY_ASSIGN(auto& credentials, CredentialSource::make(executor, options.credentials));
  return std::make_unique<S3Store>(std::move(options), executor, std::move(client), std::move(credentials));
}

}  // namespace zef::store
