// A request whose path and query have been decoded, and the readers of its parts. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "rest/problem.h"

namespace zef::rest {

struct Request : net::HttpRequest {
  std::string path{};                               // decoded, without the query
  std::string argument{};                           // the part of the path that matches the endpoint's placeholder
  std::map<std::string, std::string> parameters{};  // of the query
};
[[nodiscard]] std::expected<Request, Problem> decode_target(net::HttpRequest request);

// The token of an Authorization header with the scheme Bearer, in any case of letters. Empty for any other header.
[[nodiscard]] std::string_view bearer_token(std::string_view authorization);

// A parameter that is a whole number.
[[nodiscard]] std::expected<std::uint64_t, Problem> number_in(const Request& request, const std::string& name,
                                                              std::uint64_t otherwise, std::uint64_t largest);
// Returns the id of the last event that the client has: Last-Event-ID for a stream, or else `after`. Empty if the
// request names none.
[[nodiscard]] std::expected<std::optional<std::uint64_t>, Problem> cursor_in(const Request& request, bool is_stream);

// Parsed JSON takes many times the memory of its text, so the number of values in a body is limited as well.
inline constexpr std::size_t json_values_max = 250'000;
[[nodiscard]] std::expected<void, Problem> check_json_size(std::string_view body);

}  // namespace zef::rest
