// parse_json(), in time linear in the text. The library's own builder is not: it searches an object's members for each new
// name, and copies them, with all that they contain, whenever the object grows.
#include "codec/json_parser.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <iterator>
#include <map>

#include "base/text.h"
#include "codec/text.h"

namespace zef::codec {
namespace {

constexpr std::size_t json_depth_max = 64;

// Receives the events of the library's parser.
class JsonBuilder {
 public:
  explicit JsonBuilder(RepeatedNames rule) : rule_(rule) {}

  bool null() { return add(nullptr); }
  bool boolean(bool value) { return add(value); }
  bool number_integer(Json::number_integer_t value) { return add(value); }
  bool number_unsigned(Json::number_unsigned_t value) { return add(value); }
  bool number_float(Json::number_float_t value, const std::string& /*text*/) { return add(value); }
  bool string(std::string& value) { return add(std::move(value)); }
  static bool binary(Json::binary_t& /*value*/) { return false; }
  bool key(std::string& name) {
    open_.back().names.push_back(std::move(name));
    return true;
  }
  bool start_object(std::size_t /*size*/) { return open(); }
  bool start_array(std::size_t /*size*/) { return open(); }
  bool end_array() { return add(std::move(close().values)); }
  // A name that is repeated keeps its first position and its last value.
  bool end_object() {
    Container members = close();
    Json::object_t object;
    object.reserve(members.names.size());
    std::map<std::string_view, std::size_t> positions;
    for (std::size_t i = 0; i < members.names.size(); ++i) {
      const auto [known, is_new] = positions.try_emplace(members.names[i], object.size());
      if (is_new) {
        object.emplace_back(members.names[i], std::move(members.values[i]));
        continue;
      }
      Json& earlier = std::next(object.begin(), static_cast<std::ptrdiff_t>(known->second))->second;
      if (rule_ == RepeatedNames::refuse ||
          (rule_ == RepeatedNames::refuse_different && earlier != members.values[i])) {
        repeated_ = members.names[i];
        return false;
      }
      earlier = std::move(members.values[i]);
    }
    return add(std::move(object));
  }
  // The library's message quotes the text, which may be secret.
  bool parse_error(std::size_t position, const std::string& /*token*/, const Json::exception& /*error*/) {
    error_at_ = position;
    return false;
  }

  [[nodiscard]] Json take() { return std::move(open_.front().values.front()); }
  [[nodiscard]] bool too_deep() const { return open_.size() > json_depth_max + 1; }
  [[nodiscard]] std::size_t error_at() const { return error_at_; }  // from 1
  [[nodiscard]] const std::optional<std::string>& repeated() const { return repeated_; }

 private:
  struct Container {
    std::vector<std::string> names;
    Json::array_t values;
  };
  bool add(Json value) {
    open_.back().values.push_back(std::move(value));
    return true;
  }
  bool open() {
    open_.emplace_back();
    return !too_deep();
  }
  Container close() {
    Container last = std::move(open_.back());
    open_.pop_back();
    return last;
  }

  RepeatedNames rule_;
  std::optional<std::string> repeated_;  // the name that broke the rule
  std::vector<Container> open_{1};       // the first holds the result
  std::size_t error_at_ = 0;
};

std::string syntax_error(std::string_view text, std::size_t at) {
  if (!is_utf8(text) || text.contains('\0')) return "the text is in another encoding: save it as UTF-8";
  if (at == text.size()) return "the text is cut off";
  // The parser may stop inside a character.
  while (!first_character(as_bytes(text.substr(at))).is_valid) --at;
  const std::uint32_t code = first_character(as_bytes(text.substr(at))).code;
  if (code >= ' ' && code <= '~') return fmt::format("unexpected '{}'", text[at]);
  return fmt::format("unexpected character U+{:04X}", code);
}

std::expected<Json, std::string> parse_utf8_json(std::string_view text, RepeatedNames repeated) {
  JsonBuilder builder(repeated);
  if (Json::sax_parse(text, &builder)) return builder.take();
  if (const auto& name = builder.repeated()) {
    constexpr std::size_t quoted_bytes_max = 64;
    const Json shortened = name->substr(0, quoted_bytes_max);
    return std::unexpected("ambiguous JSON: the key " + shortened.dump(-1, ' ', true, Json::error_handler_t::replace) +
                           " is repeated in one object; give it once");
  }
  if (builder.too_deep())
    return std::unexpected("JSON that is nested more than " + std::to_string(json_depth_max) + " levels deep");
  if (trimmed(text).empty()) return std::unexpected("not valid JSON: the input is empty");
  const std::string_view before = text.substr(0, std::max<std::size_t>(builder.error_at(), 1) - 1);
  const auto line = 1 + std::ranges::count(before, '\n');
  const auto column = before.size() - (before.rfind('\n') + 1) + 1;  // npos + 1 is 0
  return std::unexpected("not valid JSON, from line " + std::to_string(line) + ", column " + std::to_string(column) +
                         " on; " + syntax_error(text, before.size()));
}

// The library keeps the text since the start of the last string, and copies it several times for an error, at eight bytes
// per line end. So it must meet no error in or after a long string or a long gap.
constexpr std::size_t json_span_bytes_max = 64U << 10;

// `strings` are the contents of the text's long strings, in order.
std::expected<void, std::string> check_long_strings(std::string_view text,
                                                    const std::vector<std::string_view>& strings) {
  std::string others;
  for (const std::string_view string : strings) {
    if (!std::ranges::all_of(string, [](unsigned char it) { return std::isxdigit(it) != 0; }))
      return std::unexpected("it has a long string that is not hexadecimal");
    const auto start = static_cast<std::size_t>(string.data() - text.data());
    others += text.substr(0, start);
    text.remove_prefix(start + string.size());
    if (const std::size_t next = text.find_first_not_of(" \t\r\n", 1); next < text.size() && text[next] == ':')
      return std::unexpected("it has a longer key than such a file can have");  // which an error would quote
  }
  if (strings.empty() || Json::accept(others += text)) return {};
  return std::unexpected("not valid JSON: the text is cut off or damaged");
}

std::expected<void, std::string> check_utf8_density(std::string_view text, std::size_t bytes_per_byte) {
  constexpr std::size_t value_bytes = 16;
  constexpr std::size_t allocation_bytes = 48;
  const std::size_t bytes_max = (1U << 20) + bytes_per_byte * text.size();
  std::size_t bytes = 0;
  std::vector<std::string_view> long_strings;
  for (std::size_t at = 0, string_end = 0; at < text.size(); ++at) {
    const char character = text[at];
    if (character == ',') bytes += value_bytes;
    if (character == '"' || character == '[' || character == '{') bytes += allocation_bytes;
    if (bytes > bytes_max || at - string_end > json_span_bytes_max)
      return std::unexpected("it has more values or blank space than such a file can have");
    if (character != '"') continue;
    const std::size_t start = ++at;
    for (; at < text.size() && text[at] != '"'; ++at)
      if (text[at] == '\\') ++at;
    if (at - start > json_span_bytes_max) long_strings.push_back(text.substr(start, at - start));
    string_end = at;
  }
  return check_long_strings(text, long_strings);
}

}  // namespace

std::expected<void, std::string> check_json_density(std::string_view text, std::size_t bytes_per_byte) {
  const bool is_marked = marked_encoding(as_bytes(text)) != TextEncoding::unmarked;
  return check_utf8_density(is_marked ? std::string_view(plain_text(text).value_or("")) : text, bytes_per_byte);
}

std::expected<Json, std::string> parse_json(std::string_view text) {
  return parse_json(text, RepeatedNames::keep_last);
}

std::expected<Json, std::string> parse_json(std::string_view text, RepeatedNames repeated) {
  if (marked_encoding(as_bytes(text)) == TextEncoding::unmarked) return parse_utf8_json(text, repeated);
  const auto plain = plain_text(text);
  if (!plain) return std::unexpected("not valid JSON: " + plain.error());
  return parse_utf8_json(*plain, repeated);
}

}  // namespace zef::codec
