#include "health/redactor.h"

#include <algorithm>
#include <cctype>

#include "base/text.h"

namespace zef::health {
namespace {

constexpr std::size_t npos = std::string_view::npos;
constexpr std::size_t secret_bytes_min = 6;  // shorter values also occur in ordinary text
constexpr std::size_t name_bytes_max = 64;
constexpr std::size_t user_bytes_max = 1024;

bool suggests_secret(std::string_view spelt) {
  std::string name = lower(spelt);
  std::ranges::replace(name, '-', '_');
  for (const std::string_view location : {"_file", "_fd", "_source", "_uri", "_url", "_path"})
    if (name.ends_with(location)) return false;
  if (name == "sig" || name == "pin" || name == "sas" || name.ends_with("_pin") || name.ends_with("accountkey"))
    return true;
  if (name.ends_with("_key") && !name.ends_with("certificate_key")) return true;
  constexpr std::string_view words[] = {"secret",     "token",     "password",     "passwd",
                                        "passphrase", "pin_value", "signature",    "credential",
                                        "access_key", "accesskey", "authorization"};
  return !name.contains("signatures") &&
         std::ranges::any_of(words, [&name](std::string_view word) { return name.contains(word); });
}

// Calls `found(begin, end)` for each part of the text that is a secret by its form.
template <class Found>
void find_by_form(std::string_view text, Found found) {
  const auto is_name = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_'; };
  for (std::size_t equals = text.find('='); equals != npos; equals = text.find('=', equals + 1)) {
    std::size_t name = equals;
    while (name > 0 && equals - name < name_bytes_max && is_name(text[name - 1])) --name;
    if (!suggests_secret(text.substr(name, equals - name))) continue;
    const std::size_t end = std::min(text.find_first_of("&; \t\r\n\"'", equals), text.size());
    found(equals + 1, end);
    equals = end - 1;
  }
  // A password may contain '/' and '@', so the user information ends at the last '@' before the next URL.
  for (const std::string_view slashes : {"://", "%2F%2F", "%2f%2f"}) {
    for (std::size_t at = text.find(slashes); at != npos; at = text.find(slashes, at + 1)) {
      const std::size_t begin = at + slashes.size();
      std::string_view rest = text.substr(begin, user_bytes_max);
      rest = rest.substr(0, std::min(rest.find_first_of(" \t\r\n\""), rest.find(slashes)));
      if (rest.starts_with('/')) continue;  // file:///
      for (const std::string_view sign : {"@", "%40"})
        if (const std::size_t end = rest.rfind(sign); end != npos) found(begin, begin + end);
    }
  }
}

}  // namespace

void Redactor::learn(std::string_view name, std::string_view value) {
  const auto keep = [this](std::string_view secret) {
    if (secret.size() >= secret_bytes_min) secrets_.emplace_back(secret);
  };
  if (suggests_secret(name)) keep(value);
  find_by_form(value, [&](std::size_t begin, std::size_t end) {
    const std::string_view secret = value.substr(begin, end - begin);
    keep(secret);
    if (const std::size_t colon = secret.find(':'); colon != npos) keep(secret.substr(colon + 1));
  });
}

std::string Redactor::text(std::string_view text) const {
  std::vector<bool> hidden(text.size());
  const auto hide = [&hidden](std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) hidden[i] = true;
  };
  find_by_form(text, hide);
  for (const std::string& secret : secrets_)
    for (std::size_t at = text.find(secret); at != npos; at = text.find(secret, at + 1)) hide(at, at + secret.size());
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (!hidden[i])
      out += text[i];
    else if (i == 0 || !hidden[i - 1])
      out += mark;
  }
  return out;
}

codec::Json Redactor::json(codec::Json json) const {
  std::vector<codec::Json*> open{&json};
  while (!open.empty()) {
    codec::Json& value = *open.back();
    open.pop_back();
    if (value.is_string()) value = text(value.get_ref<const std::string&>());
    if (value.is_structured())
      for (codec::Json& child : value) open.push_back(&child);
  }
  return json;
}

}  // namespace zef::health
