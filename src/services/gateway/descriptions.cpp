#include "gateway/descriptions.h"

#include <map>
#include <string>

#include "base/text.h"

namespace zef::gateway {
namespace {

// One description per line, of a "Type", of a "Type.field", or of every other ".field" with that name. The alternatives of
// a variant have the descriptions of their types.
constexpr std::string_view description_lines =
#include "gateway/descriptions.inc"
    ;

// For strings without a pattern, by field. All others are accounts.
const std::map<std::string_view, std::string_view>& example_texts() {
  static const std::map<std::string_view, std::string_view> texts{{"version", "0.5.0"},
                                                                  {"name", "alpha"},
                                                                  {"address", "alpha.example.com:7100"},
                                                                  {"gateway", "https://alpha.example.com"},
                                                                  {"what", "this query"},
                                                                  {"why", "the amount is 0"}};
  return texts;
}

codec::Json example_for(std::string_view field, const codec::Json& schema) {
  if (schema["type"] == "integer") {
    if (is_one_of(field, {"amount", "funding"})) return 5000;
    return is_one_of(field, {"size", "weight", "limit", "threshold"}) ? 1 : 0;
  }
  const auto pattern = schema.value("pattern", std::string());
  if (pattern.empty()) return example_texts().contains(field) ? example_texts().at(field) : "3/0";
  if (const std::size_t brace = pattern.find('{'); brace != std::string::npos) {
    std::string digits;
    while (digits.size() < std::stoul(pattern.substr(brace + 1))) digits += "5c0e2b7d41a98f36";
    return digits;
  }
  return "1000000";
}

class Describer {
 public:
  Describer() {
    for (const std::string_view line : split(description_lines, '\n'))
      if (const std::size_t colon = line.find(": "); colon != std::string_view::npos)
        texts_.emplace(line.substr(0, colon), line.substr(colon + 2));
  }

  void describe_type(const std::string& type, codec::Json& schema) const {
    describe(schema, type);
    if (!schema.contains("properties")) return;
    for (const auto& [field, member] : schema["properties"].items()) {
      if (!describe(member, type + "." + field)) describe(member, "." + field);
      complete(field, member);
    }
  }

 private:
  bool describe(codec::Json& schema, const std::string& name) const {
    const auto found = texts_.find(name);
    if (found != texts_.end()) schema["description"] = found->second;
    return found != texts_.end();
  }

  void complete(const std::string& field, codec::Json& schema) const {
    if (schema.contains("items")) complete(field, schema["items"]);
    for (const char* list : {"anyOf", "prefixItems"})
      if (schema.contains(list))
        for (codec::Json& one : schema[list]) complete(field, one);
    if (is_one_of(schema.value("type", std::string()), {"string", "integer"}))
      schema["examples"] = codec::Json::array({example_for(field, schema)});
  }

  std::map<std::string_view, std::string_view> texts_;
};

}  // namespace

void describe_schemas(codec::Json& schemas) {
  const Describer describer;
  for (const auto& [type, schema] : schemas.items()) describer.describe_type(type, schema);
}

}  // namespace zef::gateway
