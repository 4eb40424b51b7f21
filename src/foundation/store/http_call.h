// A request to a provider over HTTP, and how it is sent with keys that may be replaced.
//
// Thread rule: the executor's thread. Tasks must end, or be dropped, before what they refer to.
#pragma once

#include <fmt/core.h>

#include <string>
#include <utility>
#include <vector>

#include "http/client.h"
#include "store/http_errors.h"
#include "store/http_range.h"
#include "store/object_store.h"
#include "store/signing.h"
#include "store/store_url.h"

namespace zef::store {

// More than all callers use together, so that a WAL write never waits behind table reads. Opened on demand.
inline constexpr std::uint32_t store_connections_max = 1024;

struct HttpCall {
  http::Method method = http::Method::get;
  std::string key;  // "" for the bucket or container itself
  Query query;
  std::vector<http::Header> headers;
  Content body;
  std::optional<http::Window> window = {};

  [[nodiscard]] static HttpCall of(http::Method method, std::string key, Content body = nullptr) {
    return {method, std::move(key), {}, {}, std::move(body)};
  }
  [[nodiscard]] static HttpCall read(std::string key, const std::optional<Range>& range) {
    HttpCall call = of(http::Method::get, std::move(key));
    if (!range) return call;
    call.headers.push_back({"Range", range_header(*range)});
    call.window = {range->from, range->length};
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
            std::nullopt,
            window};
  }
};

// Keys that were replaced since they were read are read again, and the request is repeated with the new ones: a refusal
// of its keys says that it had no effect. `sign` makes the request from the keys.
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

}  // namespace zef::store
