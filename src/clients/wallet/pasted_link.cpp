#include "wallet/pasted_link.h"

#include <algorithm>

#include "base/bytes.h"

namespace zef::wallet {
namespace {

constexpr int link_encodings_max = 3;  // one for each mail filter
constexpr char link_gap = ' ';

// Line wraps, reply marks, a shell's backslashes and invisible characters all become gaps.
char link_character(char c) {
  if (c <= ' ' || c > '~' || c == '>' || c == '\\') return link_gap;
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

std::string without_gaps(std::string text) {
  std::erase(text, link_gap);
  return text;
}

// Decodes `mark` followed by two hexadecimal digits, which a line wrap may separate.
std::string decode_escapes(const std::string& text, char mark) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    decoded += text[at];
    if (text[at] != mark) continue;
    const std::size_t high = text.find_first_not_of(link_gap, at + 1);
    const std::size_t low = high < text.size() ? text.find_first_not_of(link_gap, high + 1) : high;
    const auto byte = low < text.size() ? from_hex(std::string{text[high], text[low]}) : std::nullopt;
    if (!byte) continue;
    decoded.back() = link_character(static_cast<char>(byte->front()));
    at = low;
  }
  return decoded;
}

std::string without_soft_breaks(std::string text) {
  for (std::size_t at = 0; at + 1 < text.size(); ++at)
    if (text[at] == '=' && text[at + 1] == link_gap) text[at] = link_gap;
  return text;
}

std::string decode_link(std::string text) {
  std::ranges::transform(text, text.begin(), link_character);
  // No account starts with "3d", so these reveal quoted-printable text and the encoding of Proofpoint's filter.
  if (const std::string joined = without_soft_breaks(text); without_gaps(joined).contains("cheque=3d"))
    text = decode_escapes(joined, '=');
  if (without_gaps(text).contains("cheque-3d")) {
    std::ranges::replace(text, '_', '/');
    text = decode_escapes(text, '-');
  }
  for (int round = 0; round < link_encodings_max; ++round) text = decode_escapes(text, '%');
  return text;
}

}  // namespace

PastedLink::PastedLink(std::string_view text) {
  for (const char c : decode_link(std::string(text))) {
    if (c == link_gap)
      gaps_.insert(text_.size());
    else
      text_ += c;
  }
}

std::vector<std::size_t> PastedLink::starts_of(const std::string& name) const {
  const std::string prefix = name + "=";
  std::vector<std::size_t> starts;
  for (std::size_t at = text_.find(prefix); at != std::string::npos; at = text_.find(prefix, at + 1))
    starts.push_back(at + prefix.size());
  return starts;
}

std::size_t PastedLink::end_of_run(std::size_t start, std::string_view characters) const {
  return std::min(text_.find_first_not_of(characters, start), text_.size());
}

bool PastedLink::ends_word(std::size_t at) const {
  return at <= text_.size() && (gaps_.contains(at) || end_of_run(at, "0123456789abcdefghijklmnopqrstuvwxyz") == at);
}

std::set<std::string> PastedLink::hex_values(const std::string& name, std::size_t digits) const {
  std::set<std::string> values;
  for (const std::size_t start : starts_of(name))
    if (end_of_run(start, "0123456789abcdef") >= start + digits && ends_word(start + digits))
      values.insert(text_.substr(start, digits));
  return values;
}

// A link's caption may be a shortened copy of it, so values that another parameter follows take precedence.
std::set<std::string> PastedLink::account_values(const std::string& name) const {
  constexpr std::size_t check_characters = 4;
  std::set<std::string> followed, last;
  for (const std::size_t start : starts_of(name)) {
    std::size_t end = end_of_run(start, "0123456789/");
    if (end == start) continue;
    if (text_[end] == '-') end += 1 + check_characters;
    if (ends_word(end)) (text_[end] == '&' ? followed : last).insert(text_.substr(start, end - start));
  }
  return followed.empty() ? last : followed;
}

}  // namespace zef::wallet
