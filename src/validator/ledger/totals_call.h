// How a balancer asks a worker for its part of QueryTotals. The call lists the shards that the balancer expects there,
// and a worker with any other set answers Moved. The sum therefore counts each shard once, even during moves.
//
// Body: FE 7F, then one bit per shard. As in addressee.h, clients cannot send it, and workers of earlier releases answer
// Malformed. Pure.
#pragma once

#include "base/bytes.h"
#include "protocol/types.h"

namespace zef::ledger {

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

}  // namespace zef::ledger
