#include "net/transport.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/text.h"
#include "net/http_address.h"

namespace zef::net {
namespace {

constexpr std::string_view tls_prefix = "tls://";
constexpr std::size_t host_bytes_max = 253;  // of a DNS name

bool is_host_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
}

bool is_ipv6_character(char c) {
  return (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F') || (c >= '0' && c <= '9') || c == '.' || c == ':';
}

std::unexpected<Error> bad_address(std::string_view text) {
  return fail(ErrorKind::invalid_input, "'" + std::string(text.substr(0, host_bytes_max)) +
                                            "' is not an address: write host:port, for example 127.0.0.1:9000, "
                                            "[::1]:9000 or node.example.com:9000");
}

// The URL is sent as it is written, so it may contain nothing that needs escaping or changes its meaning.
Result<Address> parse_http_address(std::string_view text) {
  constexpr std::size_t url_bytes_max = 300;  // as of a seat's address
  const auto bad = [&](std::string_view why) {
    // What precedes an '@' or follows a '?' may be a secret.
    const std::string shown = text.find_first_of("@?") == std::string_view::npos
                                  ? "'" + std::string(text.substr(0, url_bytes_max)) + "'"
                                  : std::string("this URL");
    return fail(ErrorKind::invalid_input, shown + " is not a validator's URL: " + std::string(why) +
                                              "; write https://node.example.com or https://example.com:8443/zef");
  };
  if (text.size() > url_bytes_max) return bad("it is longer than 300 bytes");
  if (text.find_first_of("@?#") != std::string_view::npos) return bad("it has a user name, a query or a fragment");
  const std::string_view url = text.substr(0, text.find_last_not_of('/') + 1);
  if (!is_http(url)) return bad("it has no host");
  const auto [scheme, server, path, query] = split_url(url);
  const bool has_port = server.contains(':') && !server.ends_with(']');
  const auto parsed = parse_address(has_port ? std::string(server) : std::string(server) + ":443");
  if (!parsed || parsed->port == 0) return bad("its host or port is invalid");
  const auto fits_path = [](char c) { return is_host_character(c) || c == '/' || c == '~' || c == '%'; };
  if (!std::ranges::all_of(path, fits_path)) return bad("its path has a character that must be percent-encoded");
  return Address{.host = std::string(url)};
}

}  // namespace

Result<Address> parse_address(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return bad_address(text);
  std::string_view host = text.substr(0, colon);
  const auto port = parse_integer<std::uint16_t>(text.substr(colon + 1));

  const bool bracketed = host.starts_with('[') && host.ends_with(']') && host.size() > 2;
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (!port || host.empty() || host.size() > host_bytes_max) return bad_address(text);
  if (!std::ranges::all_of(host, bracketed ? is_ipv6_character : is_host_character)) return bad_address(text);
  return Address{.host = std::string(host), .port = *port};
}

Result<Address> parse_listen_address(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || text.starts_with('[')) return parse_address(text);
  const std::string host(text.substr(0, colon));
  in6_addr ignored{};
  if (::inet_pton(AF_INET6, host.c_str(), &ignored) != 1) return parse_address(text);
  return parse_address("[" + host + "]" + std::string(text.substr(colon)));
}

Result<Address> parse_public_address(std::string_view text) {
  if (is_http(text)) return parse_http_address(text);
  if (!text.starts_with(tls_prefix)) return parse_address(text);
  auto address = parse_address(text.substr(tls_prefix.size()));
  if (address) address->tls = true;
  return address;
}

std::string to_string(const Address& address) {
  if (is_http(address)) return address.host;
  const bool ipv6 = address.host.find(':') != std::string::npos;
  return (address.tls ? std::string(tls_prefix) : std::string()) + (ipv6 ? "[" + address.host + "]" : address.host) +
         ":" + std::to_string(address.port);
}

}  // namespace zef::net
