// Combines the responses of all workers to a query about the whole validator: QueryTotals, QueryOwned or
// QueryChanges.
//
// Pure; any thread.
#pragma once

#include <optional>
#include <span>

#include "base/bytes.h"
#include "base/result.h"

namespace zef::balancer {

// The response for the client. Empty if a retry is needed, because a worker is unavailable or shards are moving.
[[nodiscard]] std::optional<Bytes> combine_responses(ByteView query, std::span<const Result<Bytes>> responses);

}  // namespace zef::balancer
