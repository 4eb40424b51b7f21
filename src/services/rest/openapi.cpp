#include "rest/openapi.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "rest/examples.h"

namespace zef::rest {
namespace {

using codec::Json;

// GET /v1/accounts/{account}/events: getAccountsByAccountEvents.
std::string operation_id(const ApiOperation& endpoint) {
  if (!endpoint.id.empty()) return std::string(endpoint.id);
  std::string id = lower(endpoint.method);
  bool starts_word = true;
  for (const char c : endpoint.path.substr(endpoint.path.starts_with("/v1/") ? 3 : 0)) {
    const bool is_letter = c >= 'a' && c <= 'z';
    if (c == '{') id += "By";
    if (is_letter) id += starts_word ? static_cast<char>(c - 32) : c;
    starts_word = !is_letter;
  }
  return id;
}

// Moves each schema that has a title into `named`, so that generated clients get a type of that name.
void name_schemas(Json& json, Json& named) {
  if (!json.is_structured()) return;
  for (Json& member : json) name_schemas(member, named);
  if (!json.contains("properties") || !json.contains("title")) return;
  const auto title = json["title"].get<std::string>();
  Json reference{{"$ref", "#/components/schemas/" + title}};
  if (json.contains("description")) reference["description"] = json["description"];  // of the member, not of its type
  json.erase("description");
  named[title] = std::exchange(json, std::move(reference));
}

// The alternative of a variant is a member with the name of a type, and gets that type's description.
void inherit_descriptions(Json& json, const Json& named) {
  if (!json.is_structured()) return;
  for (Json& inner : json) inherit_descriptions(inner, named);
  if (!json.contains("properties")) return;
  for (const auto& [name, member] : json["properties"].items())
    if (!member.contains("description") && named.contains(name) && named[name].contains("description"))
      member["description"] = named[name]["description"];
}

// Gives each JSON body and each event an example.
void add_examples(Json& json, const Json& named) {
  if (!json.is_object()) return;
  for (const auto& [name, member] : json.items()) {
    if (name.ends_with("json") && member.contains("schema")) member["example"] = example_of(member["schema"], named);
    if (name == "text/event-stream") member["example"] = example_of(member["schema"], named);
    if (name != "schema" && name != "example") add_examples(member, named);
  }
}

Json problem_schema() {
  return codec::parse_json(R"({
    "type": "object", "required": ["type", "title", "status", "detail"],
    "properties": {
      "type": {"type": "string", "description": "urn:zefchain:problem: and the title",
               "examples": ["urn:zefchain:problem:BadRequest"]},
      "title": {"type": "string", "description": "The problem's name, for programs", "examples": ["BadRequest"]},
      "status": {"type": "integer", "description": "The HTTP status", "examples": [400]},
      "detail": {"type": "string", "description": "The cause and the remedy, for people",
                 "examples": ["there is no parameter 'form' here: /v1/openapi.json lists them"]},
      "refusal": {"type": "object", "description": "A validator's reason, as in a Refused response"}}})")
      .value();
}

Json content_of(const ApiOperation& endpoint, const SchemaOf& schema, codec::Schemas& schemas) {
  Json content = Json::object();
  if (schema != nullptr) content["application/json"]["schema"] = schema(schemas);
  if (endpoint.bcs)
    content["application/octet-stream"]["schema"] = {
        {"type", "string"}, {"format", "binary"}, {"description", "The same value, encoded as BCS"}};
  return content;
}

Json operation_of(const ApiOperation& endpoint, codec::Schemas& schemas) {
  Json operation{{"operationId", operation_id(endpoint)}, {"summary", endpoint.summary}, {"security", Json::array()}};
  for (const Parameter& it : endpoint.parameters)
    operation["parameters"].push_back({{"name", it.name},
                                       {"in", it.in},
                                       {"required", it.required || it.in == "path"},
                                       {"description", it.text},
                                       {"schema", it.schema}});
  if (endpoint.needs_token) operation["security"][0]["token"] = Json::array();
  if (endpoint.body != nullptr)
    operation["requestBody"] = {{"required", !endpoint.optional_body},
                                {"content", content_of(endpoint, endpoint.body, schemas)}};
  Json content = content_of(endpoint, endpoint.response, schemas);
  if (endpoint.event != nullptr) content["text/event-stream"]["schema"] = endpoint.event(schemas);
  if (!endpoint.media.empty()) content[std::string(endpoint.media)]["schema"]["type"] = "string";
  Json& responses = operation["responses"];
  responses["200"]["description"] =
      endpoint.event != nullptr ? "Success; for a stream, the data of each event" : "Success";
  if (!content.empty()) responses["200"]["content"] = std::move(content);
  for (const char* status : {"4XX", "default"}) responses[status]["$ref"] = "#/components/responses/Problem";
  return operation;
}

}  // namespace

std::string openapi(const Service& service, std::span<const ApiOperation> endpoints) {
  codec::Schemas schemas("#/components/schemas/");
  Json document{
      {"openapi", "3.1.0"},
      {"info", {{"title", service.title}, {"version", service.version}, {"description", service.description}}}};
  document["info"]["license"] = {{"name", "Apache License 2.0"}, {"identifier", "Apache-2.0"}};
  document["servers"][0] = {{"url", "/"}, {"description", "The server of this document"}};
  for (const ApiOperation& endpoint : endpoints)
    document["paths"][std::string(endpoint.path)][lower(endpoint.method)] = operation_of(endpoint, schemas);
  for (const ApiOperation& webhook : service.webhooks) {
    Json& operation = document["webhooks"][std::string(webhook.path)][lower(webhook.method)];
    operation = operation_of(webhook, schemas);
    operation["responses"] = {{"2XX", {{"description", "Delivered"}}},
                              {"410", {{"description", "Disables webhooks until a replay"}}},
                              {"default", {{"description", "The server retries"}}}};
  }
  Json named = schemas.structs();
  if (service.describe) service.describe(named);
  name_schemas(document, named);
  Json& components = document["components"];
  components["schemas"] = std::move(named);
  components["schemas"]["Problem"] = problem_schema();
  Json& problem = components["responses"]["Problem"];
  problem["description"] = "Problem details, as in RFC 9457";
  problem["content"]["application/problem+json"]["schema"]["$ref"] = "#/components/schemas/Problem";
  if (std::ranges::any_of(endpoints, &ApiOperation::needs_token))
    components["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
  const Json all_named = components["schemas"];
  inherit_descriptions(document, all_named);
  add_examples(document, all_named);
  return document.dump() + "\n";
}

}  // namespace zef::rest
