// Any text: parse_json() agrees with the library's own parser, except that it limits nesting and decodes UTF-16.
#include <cstdlib>

#include "codec/json_parser.h"
#include "codec/text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = zef::as_text(zef::ByteView(data, size));
  const auto ours = zef::codec::parse_json(text);
  if (!ours && ours.error().contains("nested")) return 0;
  const bool is_marked = zef::codec::marked_encoding(zef::as_bytes(text)) != zef::codec::TextEncoding::unmarked;
  const auto plain = is_marked ? zef::codec::plain_text(text) : std::string(text);
  if (!plain && ours) std::abort();
  if (!plain) return 0;
  const auto theirs = zef::codec::Json::parse(*plain, nullptr, false);
  if (ours.has_value() == theirs.is_discarded() || (ours && *ours != theirs)) std::abort();
  for (const auto rule : {zef::codec::RepeatedNames::refuse_different, zef::codec::RepeatedNames::refuse}) {
    const auto strict = zef::codec::parse_json(text, rule);
    if (strict ? strict != ours : ours && !strict.error().contains("repeated")) std::abort();
  }
  return 0;
}
