// The first call on a balancer's connection names the worker that the balancer expects at this address. The map can
// still name a dead worker whose port or IP address now belongs to a worker of another validator.
//
// Body: FF 7F, then the worker id. The prefix is a variant index that no query has, so balancers never forward it from
// clients, and workers of earlier releases answer Malformed and keep the connection. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <optional>

#include "base/bytes.h"
#include "ledger/ids.h"

namespace zef::ledger {

inline constexpr std::array<std::uint8_t, 2> addressee_prefix = {0xFF, 0x7F};

[[nodiscard]] inline Bytes encode_addressee(const WorkerId& worker) {
  Bytes body = to_bytes(addressee_prefix);
  append(body, worker.bytes);
  return body;
}

// Nothing if the call is of another kind.
[[nodiscard]] inline std::optional<WorkerId> decode_addressee(ByteView body) {
  WorkerId worker;
  if (body.size() != addressee_prefix.size() + worker.bytes.size() ||
      !std::ranges::equal(body.first(addressee_prefix.size()), addressee_prefix))
    return std::nullopt;
  std::ranges::copy(body.subspan(addressee_prefix.size()), worker.bytes.begin());
  return worker;
}

}  // namespace zef::ledger
