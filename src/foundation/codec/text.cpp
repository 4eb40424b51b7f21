#include "codec/text.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <ranges>

#include "base/check.h"

namespace zef::codec {
namespace {

namespace utf = boost::locale::utf;
using DecodedSize = std::expected<std::size_t, std::string>;

// Not iconv, which loads modules at run time, and would leave a passphrase in its buffers.
DecodedSize from_utf16(ByteView text, bool little, std::uint8_t* const out) {
  constexpr const char* broken = "the text starts as UTF-16 and continues in another encoding: save it as UTF-8";
  if (text.size() % 2 != 0) return std::unexpected(broken);
  const auto unit = [&](std::size_t i) {
    return static_cast<char16_t>(text[2 * i + (little ? 1 : 0)] << 8U | text[2 * i + (little ? 0 : 1)]);
  };
  const auto units = std::views::iota(std::size_t{0}, text.size() / 2) | std::views::transform(unit);
  std::uint8_t* end = out;
  for (auto next = units.begin(); next != units.end();) {
    const utf::code_point code = utf::utf_traits<char16_t>::decode(next, units.end());
    if (code == 0 || !utf::is_valid_codepoint(code)) return std::unexpected(broken);
    end = utf::utf_traits<std::uint8_t>::encode(code, end);
  }
  return static_cast<std::size_t>(end - out);
}

}  // namespace

TextEncoding marked_encoding(ByteView text) {
  const auto begins = [&](std::initializer_list<std::uint8_t> mark) {
    return text.size() >= mark.size() && std::ranges::equal(text.first(mark.size()), mark);
  };
  if (begins({0xef, 0xbb, 0xbf})) return TextEncoding::utf8;
  if (begins({0xff, 0xfe, 0, 0}) || begins({0, 0, 0xfe, 0xff})) return TextEncoding::utf32;
  if (begins({0xff, 0xfe})) return TextEncoding::utf16_little;
  if (begins({0xfe, 0xff})) return TextEncoding::utf16_big;
  return TextEncoding::unmarked;
}

DecodedSize decode_marked_text(ByteView text, std::span<std::uint8_t> out) {
  ZEF_CHECK(out.size() >= 2 * text.size());
  switch (marked_encoding(text)) {
    case TextEncoding::utf16_little: return from_utf16(text.subspan(2), true, out.data());
    case TextEncoding::utf16_big: return from_utf16(text.subspan(2), false, out.data());
    case TextEncoding::utf32: return std::unexpected("the text is encoded as UTF-32: save it as UTF-8");
    case TextEncoding::utf8: text = text.subspan(3); break;
    case TextEncoding::unmarked: break;
  }
  std::ranges::copy(text, out.begin());
  return text.size();
}

std::expected<std::string, std::string> plain_text(std::string_view text) {
  Bytes out(2 * text.size());
  const DecodedSize size = decode_marked_text(as_bytes(text), out);
  if (!size) return std::unexpected(size.error());
  const std::string_view plain = as_text(ByteView(out).first(*size));
  if (plain.substr(0, 2).contains('\0')) return std::unexpected("the text is in another encoding: save it as UTF-8");
  return std::string(plain);
}

Character first_character(ByteView text) {
  auto next = text.begin();
  const utf::code_point code = utf::utf_traits<std::uint8_t>::decode(next, text.end());
  if (!utf::is_valid_codepoint(code)) return {};
  return {.code = code, .size = static_cast<std::size_t>(next - text.begin()), .is_valid = true};
}

bool is_utf8(std::string_view text) {
  for (auto next = text.begin(); next != text.end();)
    if (!utf::is_valid_codepoint(utf::utf_traits<char>::decode(next, text.end()))) return false;
  return true;
}

Decoration decoration_of(std::uint32_t code) {
  const auto among = [code](std::u32string_view all) { return all.contains(code); };
  const auto within = [code](std::uint32_t first, std::uint32_t last) { return code >= first && code <= last; };
  if (among(U" \t\r\n\u00a0\u2028\u2029\u202f\u205f\u3000") || within(0x2000, 0x200a)) return Decoration::space;
  if (among(U"\u00ad\ufeff") || within(0x200b, 0x200f) || within(0x202a, 0x202e) || within(0x2060, 0x2069))
    return Decoration::invisible;
  if (among(U"\"'`\u00ab\u00bb\u2039\u203a") || within(0x2018, 0x201f)) return Decoration::quote;
  if (among(U"\u00b7\u2043\u3001\u3002") || within(0x2010, 0x2027) || within(0x25a0, 0x25ff))
    return Decoration::punctuation;
  return Decoration::none;
}

std::string_view trim_pasted(std::string_view text) {
  std::size_t first = text.size(), end = text.size();
  for (std::size_t at = 0; at < text.size();) {
    const Character next = first_character(as_bytes(text.substr(at)));
    if (decoration_of(next.code) == Decoration::none) {
      first = std::min(first, at);
      end = at + next.size;
    }
    at += next.size;
  }
  return text.substr(first, end - first);
}

}  // namespace zef::codec
