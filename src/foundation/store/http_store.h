// What the S3 and Azure providers share: requests, reads, and sending with keys that may have been replaced.
//
// Thread rule: the executor's thread. Tasks must end, or be dropped, before what they refer to.
#pragma once

#include <map>

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "http/client.h"
#include "store/advice.h"
#include "store/bucket_rules.h"
#include "store/errors.h"
#include "store/file_layout.h"
#include "store/http_errors.h"
#include "store/keys.h"
#include "store/object_store.h"
#include "store/renewed_keys.h"
#include "store/signing.h"
#include "store/store_url.h"

namespace zef::store {

inline constexpr std::uint64_t range_end_max = std::uint64_t{1} << 62;  // servers use signed 64-bit offsets

// A Range header can express neither an empty range nor one beyond `range_end_max`.
[[nodiscard]] inline bool is_beyond_servers(const Range& range) {
  return range.length == 0 || range.from >= range_end_max;
}

// Whether it is the path of a numbered key in an uploaded local directory (file_layout.h). Such a path is only read.
[[nodiscard]] inline bool is_grouped_path(std::string_view path) {
  const std::string group = directory_of(path);
  return is_group(group) && is_numbered(name_in_directory(path)) && !check_key(directory_of(group));
}

struct HttpCall {
  http::Method method = http::Method::get;
  std::string key;  // "" for the bucket or container itself
  QueryParameters query;
  std::vector<http::Header> headers;
  Content body;
  std::optional<http::Window> window = {};
  bool of_account = false;               // Azure: it concerns the account, not the container
  std::optional<Duration> timeout = {};  // else the client's

  [[nodiscard]] static HttpCall of(http::Method method, std::string key, Content body = nullptr) {
    return {method, std::move(key), {}, {}, std::move(body)};
  }
  [[nodiscard]] static HttpCall read(std::string key, const std::optional<Range>& range) {
    HttpCall call = of(http::Method::get, std::move(key));
    if (!range) return call;
    call.window = {range->from, range->length};
    if (is_beyond_servers(*range)) return call;
    const std::uint64_t last = range->from + std::min(range->length, range_end_max - range->from) - 1;
    call.headers.push_back({"Range", fmt::format("bytes={}-{}", range->from, last)});
    return call;
  }
  // `head` (books::newest_head_key) is the only public object that changes. Google caches it for an hour by default.
  [[nodiscard]] bool writes_public_head() const { return method == http::Method::put && key == "head"; }
  [[nodiscard]] http::Request request(const ObjectLocation& location, std::string_view encoded_query,
                                      std::vector<http::Header> signed_headers) const {
    return {method,
            fmt::format("{}{}{}", location.url(), encoded_query.empty() ? "" : "?", encoded_query),
            std::move(signed_headers),
            body,
            timeout,
            window};
  }
};

// Sends the request that `sign` builds from the current keys. If the store refuses them and reloading yields others, it
// is sent once more. That is safe, because such a refusal has no effect.
template <class Source, class Sign>
Task<StoreResult<http::Response>> send_with_keys(http::Client& client, Source& source, Sign sign,
                                                 bool (*refuses_keys)(const http::Response&)) {
  for (bool again = false;; again = true) {
    ZEF_CO_TRY_ASSIGN(const auto& keys, co_await source.get());
    auto answer = co_await client.send(sign(keys));
    if (!answer) co_return std::unexpected(to_store_error(answer.error()));
    if (!refuses_keys(*answer) || again || !co_await source.replaced(keys)) co_return std::move(*answer);
  }
}

// Allows more connections than all callers use together, so that a WAL write never waits behind table reads.
inline http::ClientOptions store_client_options(const std::string& ca_file, Duration timeout) {
  return {.ca_file = ca_file, .total_timeout = timeout, .connections_max = 1024, .body_max = object_size_max};
}

class HttpStore : public ObjectStore, public KeyHolder, public RuleReader {
 public:
  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range) final {
    if (auto bad = check_key(key); bad && !is_grouped_path(key)) co_return std::unexpected(std::move(*bad));
    if (range && is_beyond_servers(*range)) co_return co_await head(std::move(key));
    ZEF_CO_TRY_ASSIGN(auto& response, co_await send(HttpCall::read(key, range)));
    if (has_no_object(response)) co_return std::nullopt;
    if (response.status == 416) co_return co_await head(std::move(key));
    if (response.status != 200 && response.status != 206) co_return std::unexpected(error_of(response, false));
    co_return Object{std::move(response.body), tag_of(response)};
  }

 protected:
  HttpStore(Executor& executor, Duration timeout) : executor_(executor), timeout_(timeout) {}

  virtual Task<StoreResult<http::Response>> send(HttpCall call) = 0;
  // Whether it is the store's 404 for the key, rather than one for the bucket or from a proxy.
  [[nodiscard]] virtual bool has_no_object(const http::Response& response) const = 0;
  [[nodiscard]] virtual Tag tag_of(const http::Response& response) const = 0;
  [[nodiscard]] virtual StoreError error_of(const http::Response& response, bool writes) const = 0;

  // Reads only the tag.
  Task<StoreResult<std::optional<Object>>> head(std::string key) {
    ZEF_CO_TRY_ASSIGN(const auto& response, co_await send(HttpCall::of(http::Method::head, key)));
    if (has_no_object(response)) co_return std::nullopt;
    if (response.status == 404) {  // S3 puts its code into the body, which only a GET returns
      ZEF_CO_TRY_ASSIGN(const auto& repeated, co_await send(HttpCall::read(key, Range{0, 1})));
      if (has_no_object(repeated)) co_return std::nullopt;
      if (repeated.status == 404) co_return std::unexpected(error_of(repeated, false));
    }
    if (response.status != 200) co_return std::unexpected(error_of(response, false));
    co_return Object{{}, tag_of(response)};
  }

  // A small write that gets no response is given up early, because its repetition on another connection usually
  // succeeds at once. The limit doubles while that does not help, so a store that is merely slow still works.
  // Fast writes of other objects do not lower the limit of one that has timed out.
  Task<StoreResult<http::Response>> put(std::string key, Content bytes, http::Header condition) {
    if (auto bad = check_key(key)) co_return std::unexpected(std::move(*bad));
    if (auto large = check_size(bytes->size())) co_return std::unexpected(std::move(*large));
    HttpCall call = HttpCall::of(http::Method::put, std::move(key), std::move(bytes));
    call.headers.push_back(std::move(condition));
    if (call.body->size() > small_write_bytes_max) co_return co_await send(std::move(call));
    const std::string object = call.key;
    const auto slow = slow_writes_.find(object);
    const Duration usual = small_write_timeout_ + std::ssize(*call.body) * small_write_time_per_byte;
    const Duration limit = std::min(slow == slow_writes_.end() ? usual : std::max(usual, slow->second), timeout_);
    call.timeout = limit;
    const MonotonicTime began = executor_.now();
    auto response = co_await send(std::move(call));
    const Duration took = executor_.now() - began;
    if (response) slow_writes_.erase(object);
    if (!response && took >= limit) {
      if (slow_writes_.size() >= slow_writes_max) slow_writes_.clear();
      slow_writes_[object] = 2 * limit;
      small_write_timeout_ = std::max(small_write_timeout_, 2 * limit);
    }
    if (response && took < small_write_timeout_min / 2) small_write_timeout_ = small_write_timeout_min;
    co_return response;
  }

  Executor& executor_;

 private:
  static constexpr std::size_t small_write_bytes_max = 1U << 20;
  static constexpr Duration small_write_timeout_min = std::chrono::seconds(2);
  static constexpr Duration small_write_time_per_byte = std::chrono::microseconds(5);
  static constexpr std::size_t slow_writes_max = 256;

  const Duration timeout_;  // of the client
  Duration small_write_timeout_ = small_write_timeout_min;
  std::map<std::string, Duration> slow_writes_;  // the next limit of each object whose write has timed out
};

}  // namespace zef::store
