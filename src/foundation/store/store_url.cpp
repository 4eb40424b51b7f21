#include "store/store_url.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text.h"
#include "store/keys.h"

namespace zef::store {
namespace {

constexpr std::size_t prefix_size_max = 256;

std::unexpected<Error> bad(std::string_view what) {
  return fail(ErrorKind::invalid_input, fmt::format("store URL: {}", what));
}

Result<void> parse_parameters(std::string_view query, std::span<const std::string_view> known, StoreUrl& out) {
  while (!query.empty()) {
    const std::string_view item = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), item.size() + 1));
    const auto equals = item.find('=');
    const std::string_view name = item.substr(0, equals);
    if (std::ranges::find(known, name) == known.end())
      return bad(
          fmt::format("there is no setting \"{}\"; the settings are: {}", name.substr(0, 40), fmt::join(known, ", ")));
    if (equals == std::string_view::npos || equals + 1 == item.size())
      return bad(fmt::format("the setting \"{}\" has no value", name));
    auto value = percent_decoded(item.substr(equals + 1));
    if (!value) return bad("'%' is not followed by two hexadecimal digits");
    if (std::ranges::any_of(*value, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }))
      return bad("control characters are not allowed");
    if (!out.parameters.emplace(name, std::move(*value)).second)
      return bad(fmt::format("the setting \"{}\" is given twice", name));
  }
  return {};
}

}  // namespace

std::string StoreUrl::value(std::string_view name) const {
  const auto found = parameters.find(name);
  return found == parameters.end() ? "" : found->second;
}

Result<StoreUrl> parse_store_url(std::string_view url, std::span<const std::string_view> known) {
  if (!url.contains("://")) return bad("expected the form scheme://bucket/prefix?setting=value");
  const auto [scheme, bucket, path, query] = split_url(url);
  if (url.contains('@'))
    return bad("'@' is not allowed: credentials never belong in a URL; they come from the environment or a file");
  StoreUrl out;
  out.bucket = bucket;
  if (out.bucket.empty() || !std::ranges::all_of(out.bucket, is_key_character) || out.bucket.starts_with('.'))
    return bad(fmt::format("no bucket is named; expected the form {}://bucket/prefix", scheme));
  if (!path.empty()) out.prefix = path.substr(1);
  while (out.prefix.ends_with('/')) out.prefix.pop_back();
  if (!out.prefix.empty()) {
    if (const auto wrong = check_key(out.prefix)) return bad(fmt::format("the prefix: {}", wrong->message));
    if (out.prefix.size() > prefix_size_max) return bad("the prefix is longer than 256 bytes");
    out.prefix.push_back('/');
  }
  ZEF_TRY(parse_parameters(query, known, out));
  return out;
}

Result<bool> choice(const StoreUrl& url, std::string_view name, std::string_view yes, std::string_view no,
                    bool otherwise) {
  const std::string value = url.value(name);
  if (value.empty()) return otherwise;
  if (value == yes) return true;
  if (value == no) return false;
  return bad(fmt::format("{} must be {} or {}", name, yes, no));
}

Result<void> check_endpoint(std::string_view endpoint, bool path_allowed) {
  const auto [scheme, host, path, query] = split_url(endpoint);
  const auto of_host = [](char c) { return is_key_character(c) || c == ':' || c == '[' || c == ']'; };
  const bool good_host = !host.empty() && std::ranges::all_of(host, of_host);
  const bool good_path = path.empty() || (path_allowed && !check_key(path.substr(1)));
  if (is_one_of(scheme, {"http", "https"}) && good_host && good_path && !endpoint.contains('?')) return {};
  return bad(fmt::format("endpoint must be https://host or https://host:port{}, or the same with http",
                         path_allowed ? ", optionally with a path" : ""));
}

}  // namespace zef::store
