// What balancers and workers exchange besides the queries of clients. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <optional>

#include "base/result.h"
#include "ledger/objects/ids.h"
#include "protocol/messages.h"

namespace zef::ledger {

// The first call on a balancer's connection names the worker that the balancer expects at this address. The map can
// still name a dead worker whose port or IP address now belongs to a worker of another validator.
//
// Body: FF 7F, then the worker id. The prefix is a variant index that no query has, so balancers never forward it from
// clients.
inline constexpr std::array<std::uint8_t, 2> addressee_prefix = {0xFF, 0x7F};

[[nodiscard]] inline Bytes encode_addressee(const WorkerId& worker) {
  Bytes body = to_bytes(addressee_prefix);
  append(body, worker.bytes);
  return body;
}

// Empty if the call is of another kind.
[[nodiscard]] inline std::optional<WorkerId> decode_addressee(ByteView body) {
  WorkerId worker;
  if (body.size() != addressee_prefix.size() + worker.bytes.size() ||
      !std::ranges::equal(body.first(addressee_prefix.size()), addressee_prefix))
    return std::nullopt;
  std::ranges::copy(body.subspan(addressee_prefix.size()), worker.bytes.begin());
  return worker;
}

// How a balancer asks a worker for its part of QueryTotals. The call lists the shards that the balancer expects there,
// and a worker with any other set answers Moved. The sum therefore counts each shard once, even during moves.
//
// Body: FE 7F, then one bit per shard. Like the addressee, clients cannot send it.
template <class Predicate>
[[nodiscard]] Bytes encode_totals_call(Predicate includes) {
  Bytes body{0xFE, 0x7F};
  for (std::uint16_t shard = 0; shard < protocol::shard_count; ++shard) {
    if (shard % 8 == 0) body.push_back(0);
    if (includes(protocol::ShardId(shard))) body.back() |= static_cast<std::uint8_t>(1U << (shard % 8U));
  }
  return body;
}

[[nodiscard]] inline bool is_totals_call(ByteView body) {
  return body.size() > 2 && body[0] == 0xFE && body[1] == 0x7F;
}

// The response of a worker or balancer whose RPC server refuses a connection or cannot send a response (net/rpc.h).
// Balancers pass both refusals on without a retry.
[[nodiscard]] inline Bytes transport_refusal(const Error& why) {
  protocol::Refusal refusal = protocol::Overloaded{.retry_after_ms = 100};
  if (why.kind != ErrorKind::unavailable) refusal = protocol::Malformed{why.message};
  return codec::encode(protocol::Answer(protocol::Refused{std::move(refusal)}));
}

}  // namespace zef::ledger
