#include "shop/schema.h"

#include "protocol/currency.h"

namespace zef::shop::schema {
namespace {

Schema with_example(Schema schema, codec::Json example) {
  if (!example.is_null() && example != "") schema["examples"] = Schema::array({std::move(example)});
  return schema;
}

Schema either(Schema one, Schema other) {
  const codec::Json example = one.contains("examples") ? one["examples"].front() : codec::Json();
  one.erase("examples");
  return with_example({{"oneOf", Schema::array({std::move(one), std::move(other)})}}, example);
}

}  // namespace

Schema object(std::string_view title, std::initializer_list<Member> members) {
  Schema schema{{"title", title}, {"type", "object"}, {"additionalProperties", false}};
  for (const Member& member : members) {
    const std::string name(member.name.substr(0, member.name.find('?')));
    schema["properties"][name] = member.schema;
    schema["properties"][name]["description"] = member.description;
    if (!title.starts_with("New") && protocol::is_amount_member(name))
      schema["properties"][name + "_display"] = {
          {"type", "string"},
          {"description", "`" + name + "` in the network's currency, such as 4.50 EUR; absent without a currency"}};
    if (!member.name.ends_with('?')) schema["required"].push_back(name);
  }
  return schema;
}

Schema list(Schema items) { return {{"type", "array"}, {"items", std::move(items)}}; }
Schema nullable(Schema schema) { return either(std::move(schema), {{"type", "null"}}); }
Schema one_of(const std::vector<std::string_view>& texts) { return {{"type", "string"}, {"enum", texts}}; }

Schema text(std::string_view example) { return with_example({{"type", "string"}}, example); }
Schema text_like(std::string_view pattern, std::string_view example) {
  return with_example({{"type", "string"}, {"pattern", pattern}}, example);
}
Schema integer(codec::Json example) {
  return with_example({{"type", "integer"}, {"format", "int64"}}, std::move(example));
}
Schema boolean(codec::Json example) { return with_example({{"type", "boolean"}}, std::move(example)); }
Schema decimal(std::string_view example) { return text_like("^-?[0-9]+$", example); }
Schema uid(std::string_view example) { return text_like("^[0-9]+(/[0-9]+){0,31}$", example); }
Schema address() { return text_like("^[0-9]+(/[0-9]+){0,31}-[0-9a-hjkmnp-tv-z]{4}$", "1-k7qm"); }
Schema payment_id() { return text_like("^pay_[0-9]+(/[0-9]+){0,31}_[0-9]+_[0-9]+$", "pay_2_7_0"); }
Schema unix_time() { return integer(1'769'860'800); }
Schema date_time() { return with_example({{"type", "string"}, {"format", "date-time"}}, "2026-01-31T12:00:00Z"); }

Schema account(std::string_view example) {
  return text_like("^[0-9]+(/[0-9]+){0,31}(-[0-9A-TV-Za-tv-z]{4})?$", example);
}
Schema payee(std::string_view example) {
  return text_like("^[0-9]+(/[0-9]+){0,31}((\\.[0-9]+)?-[0-9A-TV-Za-tv-z]{4})?$", example);
}
Schema amount(std::string_view example) {
  return either(text_like("^-?[0-9]+$|^[0-9][0-9., ]*[A-Za-z]{3,8}$|^everything$", example), integer());
}

Member next_page() {
  return {"next", nullable(integer(1'769'860'800'000'000)), "The `cursor` of the next page; null after the last one"};
}

}  // namespace zef::shop::schema
