#include "codec/text.h"

#include <gtest/gtest.h>

#include "codec/json.h"

namespace zef::codec {
namespace {

std::string saved_as_utf16(std::u16string_view text, bool little) {
  std::string bytes;
  for (const char16_t unit : text)
    for (const bool low : {little, !little}) bytes += static_cast<char>(low ? unit & 0xffU : unit >> 8U);
  return bytes;
}

TEST(PlainText, is_the_same_for_every_encoding) {
  const std::string clean = "{\"a\": \"\u00e9\u20ac\U0001f600\"}\r\n";
  const std::u16string wide = u"{\"a\": \"\u00e9\u20ac\U0001f600\"}\r\n";
  for (const std::string& saved : {clean, "\xef\xbb\xbf" + clean, saved_as_utf16(u"\ufeff" + wide, true),
                                   saved_as_utf16(u"\ufeff" + wide, false)}) {
    EXPECT_EQ(plain_text(saved), clean);
    EXPECT_EQ(parse_json(saved).value().dump(), "{\"a\":\"\u00e9\u20ac\U0001f600\"}");
  }
}

TEST(PlainText, names_an_encoding_that_it_cannot_read) {
  EXPECT_TRUE(plain_text(std::string("\xff\xfe\0\0{\0\0\0", 8)).error().contains("UTF-32"));
  EXPECT_TRUE(plain_text(saved_as_utf16(u"\ufeff{}", true) + "\n").error().contains("another encoding"));
  EXPECT_TRUE(plain_text(std::string("\xff\xfe\x3d\xd8", 4)).error().contains("another encoding"));
  EXPECT_TRUE(parse_json("{\n\"a\": \"caf\xe9\"}").error().contains("line 2"));
  EXPECT_TRUE(parse_json("{\n\"a\": \"caf\xe9\"}").error().contains("save it as UTF-8"));
  for (const bool little : {true, false}) {
    EXPECT_TRUE(plain_text(saved_as_utf16(u"a,b", little)).error().contains("save it as UTF-8"));
    EXPECT_TRUE(parse_json(saved_as_utf16(u"{}", little)).error().contains("save it as UTF-8"));
  }
}

TEST(Utf8, has_no_overlong_form_surrogate_or_cut_character) {
  EXPECT_TRUE(is_utf8("a\u00e9\ufffd\U0010ffff"));
  EXPECT_EQ(first_character(as_bytes("\u20ac1")).size, 3U);
  for (const char* text : {"\x80", "\xc0\xa0", "\xe2\x82", "\xe9 x", "\xed\xa0\x80", "\xf4\x90\x80\x80"}) {
    EXPECT_FALSE(is_utf8(text));
    const Character first = first_character(as_bytes(text));
    EXPECT_EQ(std::tie(first.code, first.size, first.is_valid), std::tuple(0xfffdU, 1U, false));
  }
}

}  // namespace
}  // namespace zef::codec
