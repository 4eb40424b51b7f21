// Which address others reach this machine at, for processes that listen at all of them. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/transport.h"

namespace zef::net {

// 0.0.0.0 and [::] are every address of the machine, and mean nothing elsewhere.
[[nodiscard]] bool is_every_address(std::string_view host);

// Addresses of this machine's interfaces that are up, in the system's order, without those that only it reaches.
[[nodiscard]] std::vector<std::string> own_addresses();

// The address to advertise for the wildcard `host`: one of the same family, else of the other, else loopback.
[[nodiscard]] std::string address_for_others(std::string_view host, const std::vector<std::string>& own);

}  // namespace zef::net
