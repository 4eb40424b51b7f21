#include "net/http_response.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "base/log.h"
#include "net/asio.h"
// Beast after Asio, which this module compiles once.
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/status.hpp>

namespace zef::net {
namespace {

constexpr std::size_t field_bytes_max = 65'000;

using Fields = std::span<const std::pair<std::string, std::string>>;

bool is_valid(std::string_view text) {
  return text.size() <= field_bytes_max && !text.contains('\r') && !text.contains('\n');
}

std::string_view problem_of(const Page& page) {
  const auto is_valid_field = [](const auto& field) { return is_valid(field.first) && is_valid(field.second); };
  if (!is_valid(page.content_type) || !std::ranges::all_of(page.headers, is_valid_field))
    return "a header field contains a line break or is too long";
  if (page.status < 100 || page.status > 999) return "its status has not three digits";
  if ((page.status < 200 || page.status == 204 || page.status == 304) && !page.body.empty())
    return "its status allows no body";
  return {};
}

// Skips the field if a later one replaces it.
void append_field(std::string& out, std::string_view name, std::string_view value, Fields later = {}) {
  const auto replaces = [&](const auto& field) {
    return field.first.size() == name.size() && boost::beast::iequals(field.first, {name.data(), name.size()});
  };
  if (std::ranges::none_of(later, replaces)) out.append(name).append(": ").append(value).append("\r\n");
}

}  // namespace

std::optional<std::string> encode_response(const Page& page, ResponseForm form) {
  if (const std::string_view problem = problem_of(page); !problem.empty()) {
    log::error("net", "an HTTP response cannot be sent: {}", problem);
    return std::nullopt;
  }
  constexpr std::size_t usual_head_bytes = 512;
  const std::string_view body = form.head_only ? std::string_view() : page.body;
  std::string out;
  out.reserve(usual_head_bytes + body.size());
  const auto reason = boost::beast::http::obsolete_reason(boost::beast::http::int_to_status(page.status));
  out.append(form.version >= 11 ? "HTTP/1.1 " : "HTTP/1.0 ").append(fmt::format_int(page.status).c_str()).append(" ");
  out.append(reason.data(), reason.size()).append("\r\n");

  const Fields fields = page.headers;
  append_field(out, "Content-Type", page.content_type, fields);
  append_field(out, "Cache-Control", "no-store", fields);
  append_field(out, "X-Content-Type-Options", "nosniff", fields);
  append_field(out, "Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
               fields);
  for (std::size_t i = 0; i < fields.size(); ++i)
    append_field(out, fields[i].first, fields[i].second, fields.subspan(i + 1));
  if (form.keep_alive != (form.version >= 11))
    append_field(out, "Connection", form.keep_alive ? "keep-alive" : "close");
  if (!form.streamed) append_field(out, "Content-Length", fmt::format_int(page.body.size()).c_str());
  out.append("\r\n").append(body);
  return out;
}

}  // namespace zef::net
