#include "base/private_address.h"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>

#include "base/text.h"

namespace zef {
namespace {

bool is_private_ipv4(std::span<const std::uint8_t, 4> bytes) {
  const unsigned a = bytes[0], b = bytes[1];
  return a == 0 || a == 10 || a == 127 || a >= 224 || (a == 100 && b >= 64 && b < 128) || (a == 169 && b == 254) ||
         (a == 172 && b >= 16 && b < 32) || (a == 192 && (b == 168 || (b == 0 && bytes[2] == 0))) ||
         (a == 198 && (b == 18 || b == 19));
}

bool is_private_ipv6(std::span<const std::uint8_t, 16> bytes) {
  using Prefix = std::array<std::uint8_t, 12>;
  constexpr Prefix mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, nat64{0, 0x64, 0xff, 0x9b};
  if (std::ranges::equal(bytes.first<12>(), mapped) || std::ranges::equal(bytes.first<12>(), nat64))
    return is_private_ipv4(bytes.last<4>());
  return (bytes[0] & 0xe0) != 0x20;  // only 2000::/3 is global
}

bool has_only_private_addresses(std::string_view host, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(std::string(trimmed(host, "[]")).c_str(), nullptr, &hints, &first) != 0) return false;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all(first, &::freeaddrinfo);
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next)
    if (!is_private_address(*one->ai_addr)) return false;
  return true;
}

}  // namespace

bool is_private_address(const sockaddr& address) {
  std::array<std::uint8_t, 16> bytes{};
  if (address.sa_family == AF_INET) {
    std::memcpy(bytes.data(), &reinterpret_cast<const sockaddr_in&>(address).sin_addr, 4);
    return is_private_ipv4(std::span(bytes).first<4>());
  }
  if (address.sa_family != AF_INET6) return true;
  std::memcpy(bytes.data(), &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr, bytes.size());
  return is_private_ipv6(bytes);
}

bool is_private_host(std::string_view host) {
  return is_loopback(host) || has_only_private_addresses(host, AI_NUMERICHOST);
}

bool resolves_to_private(std::string_view host) { return is_private_host(host) || has_only_private_addresses(host, 0); }

}  // namespace zef
