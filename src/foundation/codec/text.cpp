#include "codec/text.h"

#include <algorithm>

#include "base/check.h"

namespace zef::codec {
namespace {

using DecodedSize = std::expected<std::size_t, std::string>;

// Writes a character's UTF-8, and returns its size.
std::size_t put_utf8(std::uint8_t* out, std::uint32_t character) {
  if (character < 0x80) {
    out[0] = static_cast<std::uint8_t>(character);
    return 1;
  }
  const std::size_t size = character < 0x800 ? 2 : character < 0x10000 ? 3 : 4;
  for (std::size_t i = size - 1; i > 0; --i, character >>= 6U)
    out[i] = static_cast<std::uint8_t>(0x80U | (character & 0x3fU));
  out[0] = static_cast<std::uint8_t>((0xf00U >> size) | character);
  return size;
}

DecodedSize from_utf16(ByteView text, bool little, std::uint8_t* out) {
  const auto broken = [] {
    return std::unexpected("the text starts as UTF-16 and continues in another encoding: save it as UTF-8");
  };
  if (text.size() % 2 != 0) return broken();
  const auto unit = [&](std::size_t at) {
    const std::uint32_t first = text[at], second = text[at + 1];
    return little ? first | (second << 8U) : (first << 8U) | second;
  };
  const auto is_low = [](std::uint32_t value) { return value >= 0xdc00 && value < 0xe000; };
  std::size_t size = 0;
  for (std::size_t at = 0; at < text.size(); at += 2) {
    std::uint32_t character = unit(at);
    if (character == 0 || is_low(character)) return broken();
    if (character >= 0xd800 && character < 0xdc00) {  // the first half of a pair
      at += 2;
      if (at >= text.size() || !is_low(unit(at))) return broken();
      character = 0x10000 + ((character - 0xd800) << 10U) + (unit(at) - 0xdc00);
    }
    size += put_utf8(out + size, character);
  }
  return size;
}

bool is_unmarked_utf16(ByteView text) {
  return text.size() >= 4 && text.size() % 2 == 0 && text[0] < 0x80 && text[1] < 0x80 &&
         (text[0] == 0) != (text[1] == 0) && (text[0] == 0 ? text[2] : text[3]) == 0;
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

bool needs_decoding(std::string_view text) {
  return marked_encoding(as_bytes(text)) != TextEncoding::unmarked || is_unmarked_utf16(as_bytes(text));
}

std::expected<std::string, std::string> plain_text(std::string_view text) {
  const ByteView bytes = as_bytes(text);
  Bytes out(2 * bytes.size());
  const DecodedSize size =
      is_unmarked_utf16(bytes) ? from_utf16(bytes, bytes[1] == 0, out.data()) : decode_marked_text(bytes, out);
  if (!size) return std::unexpected(size.error());
  return std::string(as_text(ByteView(out).first(*size)));
}

Character first_character(ByteView text) {
  const std::uint8_t lead = text[0];
  const std::size_t size = lead < 0x80 ? 1 : lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (size == 1) return {lead, 1};
  constexpr std::uint32_t replacement = 0xfffd;
  if (lead < 0xc0 || size > text.size()) return {replacement, 1};
  std::uint32_t code = lead & (0x7fU >> size);
  for (std::size_t i = 1; i < size; ++i) {
    if ((text[i] & 0xc0U) != 0x80) return {replacement, 1};
    code = (code << 6U) | (text[i] & 0x3fU);
  }
  return {code, size};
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
