#include "rest/request.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"

namespace zef::rest {

std::expected<Request, Problem> decode_target(net::HttpRequest request) {
  Request decoded{std::move(request)};
  const std::string_view query = decoded.target;
  const std::size_t end = std::min(query.find('?'), query.size());
  auto path = percent_decoded(query.substr(0, end));
  if (!path) return bad_request("a '%' in the path is not followed by two hexadecimal digits");
  decoded.path = std::move(*path);
  // A proxy that strips a prefix may leave two slashes.
  if (decoded.path.starts_with("//"))
    decoded.path.erase(0, std::min(decoded.path.find_first_not_of('/'), decoded.path.size()) - 1);
  for (const std::string_view one : split(query.substr(std::min(end + 1, query.size())), '&')) {
    if (one.empty()) continue;
    constexpr std::size_t parameters_max = 100;
    if (decoded.parameters.size() == parameters_max)
      return bad_request(fmt::format("the query has more than {} parameters", parameters_max));
    const std::size_t equals = std::min(one.find('='), one.size());
    auto value = percent_decoded(one.substr(std::min(one.size(), equals + 1)));
    if (!value)
      return bad_request(fmt::format("{}: a '%' is not followed by two hexadecimal digits", one.substr(0, equals)));
    const auto [place, is_new] = decoded.parameters.emplace(one.substr(0, equals), *value);
    if (!is_new && place->second != *value)
      return bad_request(fmt::format("the parameter '{}' has two values; give one", place->first));
  }
  return decoded;
}

std::expected<std::uint64_t, Problem> number_in(const Request& request, const std::string& name,
                                                std::uint64_t otherwise, std::uint64_t largest) {
  const auto found = request.parameters.find(name);
  if (found == request.parameters.end()) return otherwise;
  if (const auto value = parse_integer<std::uint64_t>(found->second); value && *value <= largest) return *value;
  return bad_request(fmt::format("{} is '{}': give a whole number up to {}", name, found->second, largest));
}

std::expected<std::optional<std::uint64_t>, Problem> cursor_in(const Request& request, bool is_stream) {
  std::string text = is_stream ? request.header("last-event-id") : "";
  if (const auto after = request.parameters.find("after"); text.empty() && after != request.parameters.end())
    text = after->second;
  if (text.empty()) return std::nullopt;
  if (const auto id = parse_integer<std::uint64_t>(text)) return id;
  return bad_request("after: give the id of the last event received, a whole number");
}

std::expected<void, Problem> check_json_size(std::string_view body) {
  std::size_t values = 0;
  bool in_text = false;
  for (std::size_t i = 0; i < body.size(); ++i) {
    const char c = body[i];
    if (c == '"') in_text = !in_text;
    if (in_text && c == '\\') ++i;
    if (!in_text && (c == ',' || c == '[' || c == '{') && ++values > json_values_max)
      return bad_request(fmt::format("the body has more than {} JSON values", json_values_max));
  }
  return {};
}

std::string_view bearer_token(std::string_view authorization) {
  constexpr std::string_view scheme = "bearer ";
  return lower(authorization.substr(0, scheme.size())) == scheme ? trimmed(authorization.substr(scheme.size())) : "";
}

}  // namespace zef::rest
