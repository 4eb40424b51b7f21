// Size limits for queries, checked before a query is queued, so that padding cannot take up the balancer's memory.
// Pure; any thread.
#pragma once

#include <expected>

#include "codec/bcs.h"

namespace zef::balancer {

// Ordinary orders and certificates are smaller than this.
inline constexpr std::size_t small_query_bytes_max = 16U << 10;

// Refuses a query that is longer than any well-formed query of its kind. Kinds that carry proofs can have megabytes, so
// a query above small_query_bytes_max must also decode. Accepts every query that decodes.
[[nodiscard]] std::expected<void, codec::DecodeError> check_query_size(ByteView query);

}  // namespace zef::balancer
