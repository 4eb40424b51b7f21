#include "codec/json_schema.h"

#include <gtest/gtest.h>

namespace zef::codec {
namespace {

struct Nothing {
  static constexpr auto fields = codec::fields<>;
};
struct Part {
  std::uint16_t number = 0;
  std::optional<FixedBytes<struct KeyTag, 4>> key;
  static constexpr auto fields = codec::fields<&Part::number, &Part::key>;
};
struct Whole {
  Bounded<Part, 1, 3> list;
  std::variant<Nothing, Part> either;
  Bytes memo;
  __int128 sum = 0;
  static constexpr auto fields = codec::fields<&Whole::list, &Whole::either, &Whole::memo, &Whole::sum>;
};

TEST(JsonSchema, says_what_is_written) {
  Schemas schemas("#/$defs/");
  EXPECT_EQ(schemas.of<Whole>().dump(), R"({"$ref":"#/$defs/Whole"})");
  const Json& structs = schemas.structs();
  EXPECT_EQ(structs.size(), 3U);
  EXPECT_EQ(structs["Nothing"].dump(), R"({"type":"object","additionalProperties":false})");
  EXPECT_EQ(structs["Part"].dump(),
            R"({"type":"object","additionalProperties":false,"required":["number","key"],"properties":{)"
            R"("number":{"type":"integer","minimum":0,"maximum":65535},)"
            R"("key":{"anyOf":[{"type":"string","pattern":"^[0-9a-f]{8}$"},{"type":"null"}]}}})");
  const Json& whole = structs["Whole"]["properties"];
  EXPECT_EQ(whole["list"].dump(), R"({"type":"array","items":{"$ref":"#/$defs/Part"},"minItems":1,"maxItems":3})");
  EXPECT_EQ(whole["either"]["oneOf"][1].dump(), R"({"type":"object","required":["Part"],"additionalProperties":false,)"
                                                R"("properties":{"Part":{"$ref":"#/$defs/Part"}}})");
  EXPECT_EQ(whole["memo"]["pattern"], "^([0-9a-f]{2})*$");
  EXPECT_EQ(whole["sum"]["pattern"], "^-?[0-9]+$");
}

}  // namespace
}  // namespace zef::codec
