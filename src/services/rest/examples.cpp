#include "rest/examples.h"

#include <algorithm>

namespace zef::rest {
namespace {

codec::Json example_of_object(const codec::Json& schema, const codec::Json& named) {
  codec::Json example = codec::Json::object();
  if (!schema.contains("properties")) return example;
  const codec::Json required = schema.value("required", codec::Json::array());
  for (const auto& [name, member] : schema["properties"].items())
    if (member.contains("examples") || std::count(required.begin(), required.end(), name) > 0)
      example[name] = example_of(member, named);
  return example;
}

codec::Json example_of_array(const codec::Json& schema, const codec::Json& named) {
  codec::Json example = codec::Json::array();
  for (const codec::Json& item : schema.value("prefixItems", codec::Json::array()))
    example.push_back(example_of(item, named));
  while (example.size() < std::max(schema.value("minItems", std::size_t{1}), std::size_t{1}))
    example.push_back(example_of(schema.at("items"), named));
  return example;
}

}  // namespace

codec::Json example_of(const codec::Json& schema, const codec::Json& named) {
  for (const char* values : {"examples", "enum"})
    if (schema.contains(values)) return schema[values].front();
  if (schema.contains("$ref")) {
    const auto reference = schema["$ref"].get<std::string>();
    return example_of(named.at(reference.substr(reference.rfind('/') + 1)), named);
  }
  if (schema.contains("oneOf")) return example_of(schema["oneOf"].front(), named);
  const auto type = schema.value("type", std::string());
  if (type == "object") return example_of_object(schema, named);
  if (type == "array") return example_of_array(schema, named);
  if (type == "string") return "";
  if (type == "integer") return 0;
  if (type == "boolean") return false;
  return nullptr;  // of an optional value, which also ends every cycle of references
}

}  // namespace zef::rest
