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

// The best for others who are told one: of the kind that `host`, which is every address, stands for, else of the other
// kind; loopback if there is none.
[[nodiscard]] std::string address_for_others(std::string_view host, const std::vector<std::string>& own);

}  // namespace zef::net
