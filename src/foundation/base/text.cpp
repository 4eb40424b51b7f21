#include "base/text.h"

#include <ranges>

namespace zef {

std::string_view trimmed(std::string_view text, std::string_view blanks) {
  const std::size_t from = text.find_first_not_of(blanks);
  if (from == std::string_view::npos) return {};
  return text.substr(from, text.find_last_not_of(blanks) - from + 1);
}

std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return out;
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (const auto part : std::views::split(text, separator)) parts.emplace_back(part.begin(), part.end());
  return parts;
}

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t at = text.find('%'); at != std::string_view::npos; at = text.find('%')) {
    const auto byte = parse_integer<unsigned char>(text.substr(at + 1, 2), 16);
    if (!byte || text.size() < at + 3) return std::nullopt;
    out.append(text.substr(0, at)).push_back(static_cast<char>(*byte));
    text.remove_prefix(at + 3);
  }
  return out.append(text);
}

UrlParts split_url(std::string_view url) {
  const std::size_t colon = url.find("://");
  const std::string_view scheme = colon == std::string_view::npos ? "" : url.substr(0, colon);
  if (colon != std::string_view::npos) url.remove_prefix(colon + 3);
  const std::string_view location = url.substr(0, url.find('?'));
  const std::string_view authority = location.substr(0, location.find('/'));
  return {scheme, authority, location.substr(authority.size()), url.substr(std::min(location.size() + 1, url.size()))};
}

bool is_loopback(std::string_view host) {
  const std::string name = lower(host);
  return is_one_of(name, {"::1", "[::1]", "localhost"}) || name.ends_with(".localhost") ||
         (name.starts_with("127.") && name.find_first_not_of("0123456789.") == std::string::npos);
}

}  // namespace zef
