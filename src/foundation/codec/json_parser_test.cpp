#include "codec/json_parser.h"

#include <gtest/gtest.h>

namespace zef::codec {
namespace {

TEST(JsonParser, keeps_the_order_of_members_and_the_last_value_of_a_repeated_name) {
  const auto json = parse_json(R"({"b":1,"a":[true,null,-2,0.5,{"c":"d"}],"b":{}})");
  ASSERT_TRUE(json);
  EXPECT_EQ(json->dump(), R"({"b":{},"a":[true,null,-2,0.5,{"c":"d"}]})");
}

TEST(JsonParser, refuses_repeated_names_on_request) {
  EXPECT_EQ(parse_json(R"([{"a":{"b":1,"\u0062":2}}])", RepeatedNames::refuse_different).error(),
            R"(ambiguous JSON: the key "b" is repeated in one object; give it once)");
  EXPECT_EQ(parse_json(R"({"a":[1],"a":[1]})", RepeatedNames::refuse_different).value().dump(), R"({"a":[1]})");
  EXPECT_FALSE(parse_json(R"({"a":[1],"a":[1]})", RepeatedNames::refuse));
  EXPECT_FALSE(parse_json("\xef\xbb\xbf{\"\":1,\"\":2}", RepeatedNames::refuse));
  EXPECT_TRUE(parse_json(R"({"a":{"a":1},"b":{"a":2}})", RepeatedNames::refuse));
}

TEST(JsonParser, refuses_a_text_that_is_too_dense_for_its_kind) {
  const auto repeated = [](std::string_view part) {
    std::string text = "[";
    while (text.size() < (2U << 20)) text += part;
    return text + "0]";
  };
  for (const char* part : {"{},", "0,", "\"\",", "{\"a\":1},", "\n"})
    EXPECT_EQ(check_json_density(repeated(part), 10).error(),
              "it has more values or blank space than such a file can have");
  const std::string accounts = repeated(R"({"owner":")" + std::string(64, 'a') + R"(","balance":0},)");
  EXPECT_TRUE(check_json_density(accounts, 4));
  EXPECT_FALSE(check_json_density(accounts, 0));
  const std::string quoted = "\"" + repeated(R"({},\")").substr(1, 50'000) + "\",";
  EXPECT_TRUE(check_json_density(repeated(quoted), 0)) << "what is in a string does not count";
  std::string utf16 = "\xff\xfe";
  for (const char character : repeated("{},")) utf16 += {character, '\0'};
  EXPECT_FALSE(check_json_density(utf16, 10));
}

TEST(JsonParser, refuses_an_error_in_or_after_a_long_string_without_parsing_that_string) {
  const std::string start = R"({"proof":")" + std::string(100'000, 'a');
  EXPECT_TRUE(check_json_density(start + R"(","epochs":")" + std::string(100'000, 'F') + "\"}\n", 0));
  for (const char* end : {"", "\"", "\"x}", "\"}}"})
    EXPECT_EQ(check_json_density(start + end, 0).error(), "not valid JSON: the text is cut off or damaged");
  for (const char* end : {"\\", "\n\"}", "\xff\"}", "g\"}"})
    EXPECT_EQ(check_json_density(start + end, 0).error(), "it has a long string that is not hexadecimal");
  EXPECT_EQ(check_json_density("{\"" + std::string(100'000, 'a') + "\" :1}", 0).error(),
            "it has a longer key than such a file can have");
}

TEST(JsonParser, names_the_position_and_the_character) {
  for (const auto& [text, cause] : std::vector<std::pair<std::string, std::string>>{
           {"{\"a\": \"12\r\n34\"}", "line 1, column 10 on; unexpected character U+000D"},
           {"Hello,\n{}", "line 1, column 1 on; unexpected 'H'"},
           {"{}\nRegards", "line 2, column 1 on; unexpected 'R'"},
           {"{\u00a0}", "column 2 on; unexpected character U+00A0"},
           {"{}\u200b", "column 3 on; unexpected character U+200B"},
           {"\uff5b}", "unexpected character U+FF5B"},
           {"{\u201ca\u201d: 1}", "column 2 on; unexpected character U+201C"}})
    EXPECT_TRUE(parse_json(text).error().ends_with(cause)) << parse_json(text).error();
}

TEST(JsonParser, limits_nesting) {
  EXPECT_TRUE(parse_json(std::string(64, '[') + std::string(64, ']')));
  EXPECT_EQ(parse_json(std::string(65, '[') + std::string(65, ']')).error(),
            "JSON that is nested more than 64 levels deep");
}

// A quadratic parser needs 10^11 comparisons for this, far beyond the test's time limit.
TEST(JsonParser, reads_an_object_with_very_many_members) {
  constexpr std::size_t members = 500'000;
  std::string text = "{";
  for (std::size_t i = 0; i < members; ++i) text += '"' + std::to_string(1'000'000 + i) + "\":0,";
  text.back() = '}';
  EXPECT_EQ(parse_json(text).value().size(), members);
}

}  // namespace
}  // namespace zef::codec
