// Shards that cannot be served, because an object that they need is damaged, missing or stale. Pure.
#pragma once

#include <map>

#include "base/result.h"
#include "protocol/types.h"

namespace zef::ledger {

// Each error names the object.
using BlockedShards = std::map<protocol::ShardId, Error>;

// Whether the error is about one object, unlike an outage or a refusal of the whole store.
[[nodiscard]] inline bool is_damage(const Error& error) {
  return error.kind == ErrorKind::corrupt || error.kind == ErrorKind::not_found;
}

// Records damage, so that the caller can continue with other shards. Returns the error if it is of another kind, or if
// `blocked` is null.
[[nodiscard]] Result<void> block(BlockedShards* blocked, protocol::ShardId shard, const Error& error);

}  // namespace zef::ledger
