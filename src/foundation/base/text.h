// Helpers for ASCII text, independent of the locale. Returned views refer to the argument. Pure; any thread.
#pragma once

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zef {

// `text` without the leading and trailing characters that are in `blanks`.
[[nodiscard]] std::string_view trimmed(std::string_view text, std::string_view blanks = " \t\r\n");

[[nodiscard]] std::string lower(std::string_view text);

[[nodiscard]] inline bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// The parts between separators, including empty ones. Empty text has no parts.
[[nodiscard]] std::vector<std::string_view> split(std::string_view text, char separator);

// Nothing if a '%' is not followed by two hexadecimal digits. A '+' is kept.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);

struct UrlParts {
  std::string_view scheme;     // without "://"; empty if there is none
  std::string_view authority;  // the host and port, or a bucket
  std::string_view path;       // empty, or starts with '/'
  std::string_view query;      // without '?'
};
// Neither validates nor decodes: '@' and '#' stay in the part that has them.
[[nodiscard]] UrlParts split_url(std::string_view url);

// Whether a host name or address always means this machine. An IPv6 address may have brackets.
[[nodiscard]] bool is_loopback(std::string_view host);

// Nothing unless all of `text` is a number that fits in T. Blanks and '+' are refused.
template <class T>
[[nodiscard]] std::optional<T> parse_integer(std::string_view text, int base = 10) {
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

}  // namespace zef
