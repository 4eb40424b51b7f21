// A proxy identifies the client of a call by a tag in the upper half of the request id. Servers only echo that id, so
// those that know no tags work as before. A tag affects only scheduling. Pure.
#pragma once

#include "net/fair_shares.h"

namespace zef::net {

// Calls are numbered from 1. The lower half of their ids wraps around, and is never 0.
[[nodiscard]] constexpr std::uint64_t tagged_request_id(std::uint32_t tag, std::uint64_t number) {
  return std::uint64_t{tag} << 32 | ((number - 1) % UINT32_MAX + 1);
}
// The number of the newest call with this id, if `last` calls were made.
[[nodiscard]] constexpr std::uint64_t call_number_of(std::uint64_t request_id, std::uint64_t last) {
  return last - (last + UINT32_MAX - (request_id & UINT32_MAX)) % UINT32_MAX;
}

[[nodiscard]] constexpr FlowId flow_of_request(std::uint64_t request_id) {
  return {.address = request_id >> 48, .number = (request_id >> 32) & UINT16_MAX};
}
// The tag for forwarding a client's call. The client's own tag can split its connection into 8 flows, no more.
[[nodiscard]] constexpr std::uint32_t flow_tag(FlowId client, std::uint64_t request_id = 0) {
  const FlowId inner = flow_of_request(request_id);
  return static_cast<std::uint32_t>(client.address << 16 |
                                    ((8 * client.number + (inner.address + inner.number / 8) % 8) & UINT16_MAX));
}

}  // namespace zef::net
