// The HTTP endpoints that map to a query of the protocol (docs/integrate/gateway.md), and the translation in both
// directions.
//
// Bodies are JSON, or the protocol's own bytes (BCS) for who verifies signatures: `application/octet-stream` as
// Content-Type for what is sent, as Accept for what comes back.
//
// Pure; any thread.
#pragma once

#include <expected>
#include <span>

#include "protocol/batch_request.h"
#include "protocol/directory.h"
#include "rest/endpoint.h"
#include "rest/request.h"

namespace zef::gateway {

using rest::Problem;
using Understood = std::expected<protocol::Query, Problem>;

struct ApiRoute {
  rest::ApiOperation endpoint;
  Understood (*understand)(const rest::Request&);
  bool any_answer = false;  // as {"AccountState": ...}, as it may be of any kind
};
[[nodiscard]] std::span<const ApiRoute> routes();
[[nodiscard]] rest::ApiOperation events_endpoint();
[[nodiscard]] rest::ApiOperation batch_endpoint();
[[nodiscard]] rest::ApiOperation directory_endpoint();
[[nodiscard]] rest::ApiOperation genesis_endpoint();

enum class Form { json, bcs };

struct RoutedQuery {
  protocol::Query query;
  const ApiRoute* route;
  std::string path;  // without its query
  Form form = Form::json;
  std::string known_tag;  // If-None-Match
};
[[nodiscard]] std::expected<RoutedQuery, Problem> understand(const ApiRoute& route, const rest::Request& request);

[[nodiscard]] Form form_wanted(const rest::Request& request);
[[nodiscard]] std::expected<protocol::EncodedBatch, Problem> batch_in(const rest::Request& request);
[[nodiscard]] net::Page page_of(const protocol::EncodedBatch& responses, Form form);
[[nodiscard]] net::Page page_of(const protocol::CommitteeDirectory& directory, Form form);

// `answer`: BCS(Answer).
[[nodiscard]] net::Page page_of(const RoutedQuery& query, ByteView answer);
[[nodiscard]] Problem problem_of(const protocol::Refusal& refusal);

// The account in the request's path.
[[nodiscard]] std::expected<protocol::Uid, Problem> account_in(const rest::Request& request);

}  // namespace zef::gateway
