#include "rest/problem.h"

namespace zef::rest {

std::unexpected<Problem> problem(unsigned status, std::string kind, std::string detail, unsigned retry_after) {
  return std::unexpected(
      Problem{.status = status, .kind = std::move(kind), .detail = std::move(detail), .retry_after = retry_after});
}

std::unexpected<Problem> bad_request(std::string detail) { return problem(400, "BadRequest", std::move(detail)); }

net::Page json_page(const codec::Json& json) {
  return {.content_type = "application/json", .body = codec::json_line(json) + "\n"};
}

net::Page page_of(const Problem& problem) {
  constexpr std::size_t detail_bytes_max = 2000;
  const std::string_view detail = problem.detail;
  codec::Json json{
      {"type", "urn:zefchain:problem:" + problem.kind},
      {"title", problem.kind},
      {"status", problem.status},
      {"detail", std::string(detail.substr(0, detail_bytes_max)) + (detail.size() > detail_bytes_max ? "..." : "")}};
  if (!problem.refusal.is_null()) json["refusal"] = problem.refusal;
  net::Page page = json_page(json);
  page.status = problem.status;
  page.content_type = "application/problem+json";
  if (!problem.allow.empty()) page.headers.emplace_back("Allow", problem.allow);
  if (problem.retry_after > 0) page.headers.emplace_back("Retry-After", std::to_string(problem.retry_after));
  return page;
}

}  // namespace zef::rest
