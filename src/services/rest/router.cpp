#include "rest/router.h"

#include <fmt/format.h>

#include <algorithm>

#include "rest/openapi.h"

namespace zef::rest {
namespace {

net::Page for_origins(net::Page page, bool any_origin) {
  if (!any_origin) return page;
  page.headers.reserve(page.headers.size() + 2);
  page.headers.emplace_back("Access-Control-Allow-Origin", "*");
  page.headers.emplace_back("Access-Control-Expose-Headers", "ETag, Link, Retry-After");
  return page;
}

net::Page preflight() {
  return {.status = 204,
          .headers = {{"Access-Control-Allow-Methods", "GET, HEAD, POST, OPTIONS"},
                      {"Access-Control-Allow-Headers", "Accept, Content-Type, If-None-Match, Last-Event-ID"},
                      {"Access-Control-Max-Age", "86400"}}};
}

// What the path has in place of the pattern's placeholder; nothing: it does not match.
std::optional<std::string_view> match(std::string_view pattern, const Request& request) {
  const std::string_view path = request.path;
  const std::size_t open = pattern.find('{');
  if (open == std::string_view::npos) return path == pattern ? std::optional<std::string_view>("") : std::nullopt;
  const std::string_view after = pattern.substr(pattern.find('}') + 1);
  if (path.size() <= open + after.size() || !path.starts_with(pattern.substr(0, open)) || !path.ends_with(after))
    return std::nullopt;
  // An encoded slash belongs to the argument: "a%2Fcancel" names one thing.
  if (!std::string_view(request.target).substr(0, request.target.find('?')).ends_with(after)) return std::nullopt;
  return path.substr(open, path.size() - open - after.size());
}

bool is_get(const net::HttpRequest& request) { return request.method == "GET" || request.method == "HEAD"; }

}  // namespace

void Reply::send(Response response) {
  net::Page page = response ? std::move(*response) : page_of(response.error());
  if (page.status >= 400) ++counts_->problems;
  if (page.status == 401) page.headers.emplace_back("WWW-Authenticate", "Bearer");
  answer_->send(for_origins(std::move(page), any_origin_));
}

std::unique_ptr<net::HttpStream> Reply::begin_events() {
  return answer_->begin(for_origins(net::event_stream_page(), any_origin_));
}

Router::Router(Service service) : service_(std::move(service)) {
  add({.method = "GET",
       .path = "/healthz",
       .summary = "Succeeds while the process handles requests",
       .id = "getHealth"},
      [](const Request&, Reply reply) { reply.send(net::Page{.body = "ok\n"}); });
  add({.method = "GET", .path = "/v1/openapi.json", .summary = "This document", .id = "getOpenApi"},
      [this](const Request&, Reply reply) {
        if (openapi_.empty()) openapi_ = openapi(service_, endpoints_);
        reply.send(net::Page{.content_type = "application/json", .body = openapi_});
      });
}

void Router::add(ApiOperation endpoint, Handler handler) {
  endpoints_.push_back(std::move(endpoint));
  handlers_.push_back(std::move(handler));
}

std::expected<std::size_t, Problem> Router::find(Request& request) const {
  std::string_view longest;
  for (const ApiOperation& endpoint : endpoints_)
    if (endpoint.path.size() > longest.size() && match(endpoint.path, request)) longest = endpoint.path;
  if (longest.empty())
    return problem(404, "NoSuchPath", fmt::format("there is no {}: /v1/openapi.json lists all paths", request.path));
  std::string allowed;
  for (std::size_t i = 0; i < endpoints_.size(); ++i) {
    const ApiOperation& endpoint = endpoints_[i];
    if (endpoint.path != longest) continue;
    if (endpoint.method != (is_get(request) ? std::string_view("GET") : request.method)) {
      allowed.append(allowed.empty() ? "" : ", ").append(endpoint.method);
      continue;
    }
    for (const auto& entry : request.parameters) {
      const auto is_it = [&](const Parameter& it) { return it.in == "query" && it.name == entry.first; };
      if (std::ranges::none_of(endpoint.parameters, is_it))
        return bad_request(fmt::format("there is no parameter '{}' here: /v1/openapi.json lists them", entry.first));
    }
    request.argument = match(longest, request).value_or("");
    return i;
  }
  return std::unexpected(Problem{.status = 405,
                                 .kind = "MethodNotAllowed",
                                 .detail = fmt::format("{} supports {} only", request.path, allowed),
                                 .allow = allowed});
}

void Router::dispatch(net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
  ++counts_.requests;
  const auto reply = [&](bool is_public = true) {
    return Reply(std::move(answer), counts_, service_.any_origin && is_public);
  };
  if (service_.any_origin && request.method == "OPTIONS") return reply().send(preflight());
  auto decoded = decode_target(std::move(request));
  if (!decoded) return reply().send(std::unexpected(std::move(decoded.error())));
  auto found = find(*decoded);
  if (found) return handlers_[*found](*decoded, reply(!endpoints_[*found].needs_token));
  if (found.error().status == 404 && files_ && is_get(*decoded))
    if (auto file = files_(decoded->path)) return reply().send(std::move(*file));
  reply().send(std::unexpected(std::move(found.error())));
}

net::HttpServer::Handler Router::handler() {
  const auto refuse = [this](unsigned status, std::string_view why) {
    ++counts_.problems;
    const bool busy = status == 503;
    const auto refusal = problem(status, busy ? "Overloaded" : "BadRequest", std::string(why), busy ? 1 : 0);
    return for_origins(page_of(refusal.error()), service_.any_origin);
  };
  return {.on_request = std::bind_front(&Router::dispatch, this), .refuse = refuse};
}

}  // namespace zef::rest
