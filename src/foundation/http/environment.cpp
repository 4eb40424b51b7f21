#include "http/environment.h"

#include <arpa/inet.h>

#include <cstdlib>
#include <vector>

#include "base/text.h"

namespace zef::http {
namespace {

bool is_https(std::string_view url) { return url.starts_with("https:"); }

bool names_loopback(std::string_view url) {
  if (const std::size_t scheme = url.find("://"); scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("/?#"));
  url.remove_prefix(url.rfind('@') + 1);  // npos + 1 is 0
  const std::string host = lower(url.substr(0, url.find(':')));
  in_addr address{};
  return url.starts_with("[::1]") || host == "localhost" || host.ends_with(".localhost") ||
         (host.starts_with("127.") && ::inet_pton(AF_INET, host.c_str(), &address) == 1);
}

std::string decoded(std::string_view text) { return percent_decoded(text).value_or(std::string(text)); }

// The credentials end at the last '@', whatever they contain.
Proxy parse_proxy(std::string_view text) {
  const std::size_t at = text.rfind('@');
  if (at == std::string_view::npos) return {.url = std::string(text), .user = {}, .password = {}};
  const std::size_t first_colon = text.find(':');
  const bool has_scheme = first_colon < at && text.substr(first_colon).starts_with("://");
  const std::size_t begin = has_scheme ? first_colon + 3 : 0;
  const std::string_view credentials = text.substr(begin, at - begin);
  const std::size_t colon = credentials.find(':');
  return {.url = std::string(text.substr(0, begin)).append(text.substr(at + 1)),
          .user = decoded(credentials.substr(0, colon)),
          .password = colon == std::string_view::npos ? "" : decoded(credentials.substr(colon + 1))};
}

}  // namespace

std::string process_variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): the environment is constant
  return value == nullptr ? "" : value;
}

std::optional<Proxy> proxy_for(std::string_view url, const Variables& variable) {
  if (names_loopback(url)) return std::nullopt;
  // Not HTTP_PROXY, which a web server's clients can set for its CGI programs.
  const auto names = is_https(url) ? std::vector{"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"}
                                   : std::vector{"http_proxy", "all_proxy", "ALL_PROXY"};
  for (const char* name : names)
    if (const std::string value = variable(name); !trimmed(value).empty()) return parse_proxy(trimmed(value));
  return std::nullopt;
}

std::string ca_file_for(std::string_view url, const Variables& variable) {
  const auto proxy = proxy_for(url, variable);
  return is_https(url) || (!url.empty() && proxy && is_https(proxy->url)) ? variable("SSL_CERT_FILE") : "";
}

}  // namespace zef::http
