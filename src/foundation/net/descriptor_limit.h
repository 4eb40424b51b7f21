// The process's limit on open files, and how many connections fit under it. Any thread.
#pragma once

#include <cstddef>

namespace zef::net {

// The soft limit.
[[nodiscard]] std::size_t descriptor_limit();
// Raises the soft limit to the hard one, if the system allows it. Call it before any system call filter.
void raise_descriptor_limit();
// Lowers `wanted` until that many connections on each of `servers` leave a reserve for the store, outgoing connections,
// handshakes and refusals. The reserve is 2,048 descriptors, or half of a smaller limit.
[[nodiscard]] std::size_t connections_that_fit(std::size_t wanted, std::size_t servers = 1);

}  // namespace zef::net
