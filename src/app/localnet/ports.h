// Chooses loopback ports for servers that start later. Thread rule: any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "base/executor.h"
#include "base/result.h"

namespace zef::localnet {

// Unused ports of 127.0.0.1, outside the ephemeral range. For a minute, no other call in any process returns them.
[[nodiscard]] Result<std::vector<std::uint16_t>> free_ports(std::size_t count, Rng& rng);

}  // namespace zef::localnet
