#include "codec/number.h"

#include <algorithm>

namespace zef::codec {
namespace {

constexpr std::size_t number_bytes_max = 200;

bool is_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

std::optional<std::string> without_groups(std::string text) {
  for (const std::string_view typographic : {"\u00a0", "\u202f", "\u2019"})
    for (std::size_t at = 0; (at = text.find(typographic)) != std::string::npos;)
      text.replace(at, typographic.size(), " ");
  if (const std::size_t first = text.find_first_of(",._' "); first != std::string::npos) {
    const char separator = text[first];
    if (first == 0 || first > 3 || text.front() == '0' || (text.size() - first) % 4 != 0) return std::nullopt;
    for (std::size_t at = first; at < text.size(); ++at)
      if ((text[at] == separator) != ((at - first) % 4 == 0)) return std::nullopt;
    std::erase(text, separator);
  }
  return is_digits(text) ? std::optional(std::move(text)) : std::nullopt;
}

}  // namespace

std::optional<Decimal> read_decimal(std::string_view text, char mark) {
  if (text.size() > number_bytes_max) return std::nullopt;
  const std::size_t at = text.find(mark);
  const std::string_view fraction = at == std::string_view::npos ? "0" : text.substr(at + 1);
  auto whole = without_groups(std::string(text.substr(0, at)));
  if (!whole || !is_digits(fraction)) return std::nullopt;
  return Decimal{std::move(*whole), std::string(fraction.substr(0, fraction.find_last_not_of('0') + 1))};
}

bool may_be_thousands(std::string_view text, char mark) {
  const std::size_t at = text.find(mark);
  return at != std::string_view::npos && at + 4 == text.size() && text.front() != '0' && is_digits(text.substr(0, at));
}

std::string with_thousands(std::string number) {
  const std::size_t first = number.starts_with('-') ? 1 : 0;
  for (std::size_t at = std::min(number.find('.'), number.size()); at > first + 3;) number.insert(at -= 3, ",");
  return number;
}

}  // namespace zef::codec
