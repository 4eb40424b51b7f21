// What a service offers at one method and path. The router dispatches by it, and the OpenAPI document is made from it.
// Values only.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "codec/json_schema.h"

namespace zef::rest {

struct Parameter {
  std::string_view name;
  std::string_view text;
  codec::Json schema;
  std::string_view in = "query";  // or "path", "header"
  bool required = false;          // one in the path always is
};

// Returns a JSON Schema, and adds the structs that it refers to.
using SchemaOf = std::function<codec::Json(codec::Schemas&)>;
template <class T>
[[nodiscard]] codec::Json schema_of(codec::Schemas& schemas) {
  return schemas.of<T>();
}

struct ApiOperation {
  std::string_view method;  // GET also answers HEAD
  std::string_view path;    // at most one "{placeholder}", which may span several segments
  std::string_view summary;
  std::vector<Parameter> parameters{};
  SchemaOf body = nullptr;      // of a JSON request
  SchemaOf response = nullptr;  // of a JSON response
  SchemaOf event = nullptr;     // of the data of server-sent events
  bool bcs = false;             // request and response may also be BCS
  bool needs_token = false;     // "Authorization: Bearer", which the handler checks; never for pages of other origins
  bool optional_body = false;
  std::string_view id{};     // OpenAPI's operationId; empty: made from the method and the path
  std::string_view media{};  // of a response that is not JSON
};

// `after` and Last-Event-ID, as cursor_in() reads them.
[[nodiscard]] inline std::vector<Parameter> cursor_parameters() {
  return {{"after", "The id of the last event that the client has received", {{"type", "integer"}, {"minimum", 0}}},
          {"Last-Event-ID",
           "The id of the last event received, as an EventSource sends it when it reconnects",
           {{"type", "string"}},
           "header"}};
}

struct Service {
  std::string title;
  std::string version;
  std::string description;
  bool any_origin = false;  // pages of any origin may use it (CORS)
  // The requests that the service sends. The path of each is its name.
  std::vector<ApiOperation> webhooks{};
  // Adds descriptions and examples to the named schemas, which those of codec::Schemas lack.
  std::function<void(codec::Json& schemas)> describe{};
};

}  // namespace zef::rest
