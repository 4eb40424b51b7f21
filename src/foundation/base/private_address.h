// Tells addresses on the public internet from those that only this machine or its organisation can reach. A client that
// takes addresses from strangers must not let them point it at the latter. Any thread.
#pragma once

#include <string_view>

struct sockaddr;  // NOLINT(readability-identifier-naming): POSIX

namespace zef {

// Whether the address is loopback, private, link-local, multicast or otherwise reserved. Other families count as private.
[[nodiscard]] bool is_private_address(const sockaddr& address);
// The same for a literal address, with or without brackets, and for `localhost`. Other names count as public.
[[nodiscard]] bool is_private_host(std::string_view host);
// Whether the host resolves, and to private addresses only. It blocks.
[[nodiscard]] bool resolves_to_private(std::string_view host);

inline constexpr std::string_view private_address_refused =
    "it is a private address, and this network was joined through a public one";

}  // namespace zef
