// Text as editors save it. Some put a byte-order mark before UTF-8, and Windows tools write UTF-16 with one. Every
// reader of text that a person may have saved gets its UTF-8 from here. Line ends are left as they are. Pure; any thread.
#pragma once

#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace zef::codec {

enum class TextEncoding { unmarked, utf8, utf16_little, utf16_big, utf32 };

// The encoding that the byte-order mark at the start of `text` names.
[[nodiscard]] TextEncoding marked_encoding(ByteView text);

// Writes `text` as UTF-8 without its mark, and returns the size. Text without a mark is copied unchanged. `out` has
// room for twice the size of `text`. Allocates only for an error, so secrets can stay in locked memory.
[[nodiscard]] std::expected<std::size_t, std::string> decode_marked_text(ByteView text, std::span<std::uint8_t> out);

// The same for text that is not secret. UTF-16 without a mark is an error.
[[nodiscard]] std::expected<std::string, std::string> plain_text(std::string_view text);

struct Character {
  std::uint32_t code = 0xfffd;
  std::size_t size = 1;  // in bytes
  bool is_valid = false;
};
// The first character of UTF-8 text, which must not be empty. An invalid byte is U+FFFD.
[[nodiscard]] Character first_character(ByteView text);
[[nodiscard]] bool is_utf8(std::string_view text);

// What chat programs, mail and word processors add to text.
enum class Decoration { none, space, invisible, quote, punctuation };
[[nodiscard]] Decoration decoration_of(std::uint32_t code);
// A pasted value without the spaces, quotes and invisible characters around it.
[[nodiscard]] std::string_view trim_pasted(std::string_view text);

}  // namespace zef::codec
