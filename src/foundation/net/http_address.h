// Validators that are reached through their HTTP API: "https://host[:port][/path]", or "http://...".
//
// parse_public_address() puts such a URL, without a final slash, into Address::host and leaves the port 0. Only the
// transport of client/connection/transport.h connects to it.
#pragma once

#include <string_view>

#include "net/transport.h"

namespace zef::net {

[[nodiscard]] inline bool is_http(std::string_view address) {
  return address.starts_with("https://") || address.starts_with("http://");
}
[[nodiscard]] inline bool is_http(const Address& address) { return is_http(std::string_view(address.host)); }

}  // namespace zef::net
