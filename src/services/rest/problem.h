// Responses that all HTTP services share: JSON, and problem details (RFC 9457). Pure; any thread.
#pragma once

#include <expected>
#include <string>

#include "codec/json.h"
#include "net/http_server.h"

namespace zef::rest {

// Why a request is wrong, or cannot be served now.
struct Problem {
  unsigned status = 400;
  std::string kind;          // "Overloaded"; the last part of the problem's type
  std::string detail;        // what happened and what to do; shortened if it quotes a long input
  codec::Json refusal{};     // of a validator: with all that a client needs to continue
  unsigned retry_after = 0;  // seconds; 0: a retry changes nothing
  std::string allow{};       // the methods of a path that does not take this one
};
using Response = std::expected<net::Page, Problem>;

[[nodiscard]] std::unexpected<Problem> problem(unsigned status, std::string kind, std::string detail,
                                               unsigned retry_after = 0);
[[nodiscard]] std::unexpected<Problem> bad_request(std::string detail);

[[nodiscard]] net::Page page_of(const Problem& problem);
[[nodiscard]] net::Page json_page(const codec::Json& json);

}  // namespace zef::rest
