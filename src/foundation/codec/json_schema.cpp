#include "codec/json_schema.h"

#include "base/check.h"

namespace zef::codec {

Json Schemas::reference(std::string_view name, std::type_index type, std::initializer_list<Member> members) {
  const std::string key(name);
  const auto [known, is_new] = types_.emplace(key, type);
  ZEF_CHECK(known->second == type);
  if (is_new) {
    structs_[key] = nullptr;  // keeps its position before the structs that it contains
    Json schema = object(members);
    structs_[key] = std::move(schema);
  }
  return {{"$ref", location_ + key}};
}

Json Schemas::object(std::initializer_list<Member> members) {
  Json schema{{"type", "object"}, {"additionalProperties", false}};
  for (const Member& member : members) {
    if (member.required) schema["required"].push_back(member.name);
    schema["properties"][std::string(member.name)] = member.schema(*this);
  }
  return schema;
}

Json Schemas::one_of(std::initializer_list<Member> alternatives) {
  Json all = Json::array();
  for (const Member& alternative : alternatives) {
    const std::string name(alternative.name);
    all.push_back({{"type", "object"},
                   {"required", Json::array({name})},
                   {"additionalProperties", false},
                   {"properties", {{name, alternative.schema(*this)}}}});
  }
  return {{"oneOf", std::move(all)}};
}

Json Schemas::plain(const char* type) { return {{"type", type}}; }
Json Schemas::integer(std::uint64_t max) { return {{"type", "integer"}, {"minimum", 0}, {"maximum", max}}; }
Json Schemas::matching(const char* pattern) { return {{"type", "string"}, {"pattern", pattern}}; }
Json Schemas::hex(std::size_t bytes) { return matching(("^[0-9a-f]{" + std::to_string(2 * bytes) + "}$").c_str()); }
Json Schemas::array(Json items) { return {{"type", "array"}, {"items", std::move(items)}}; }
Json Schemas::nullable(Json value) { return {{"anyOf", Json::array({std::move(value), plain("null")})}}; }

Json Schemas::array(Json items, std::size_t min, std::size_t max) {
  return {{"type", "array"}, {"items", std::move(items)}, {"minItems", min}, {"maxItems", max}};
}

Json Schemas::pair(Json first, Json second) {
  return {{"type", "array"},
          {"prefixItems", Json::array({std::move(first), std::move(second)})},
          {"minItems", 2},
          {"maxItems", 2}};
}

}  // namespace zef::codec
