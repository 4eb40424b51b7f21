// Where a query goes, read from its first bytes without decoding the rest (a worker decodes it fully).
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <variant>

#include "protocol/messages.h"

namespace zef::balancer {

struct ToShard {
  protocol::ShardId shard;  // the account's or instance's
  bool is_history = false;  // a page of history: much work for a short query
  bool begins = false;      // a fast order or an attempt, which starts a new operation
  bool is_batch = false;
};
struct ToAnyWorker {};   // QueryNetwork, and about epochs
struct ToAllWorkers {};  // QueryOwned, QueryTotals and QueryChanges: the responses are combined (balancer/fan_out.h)
using Route = std::variant<ToShard, ToAnyWorker, ToAllWorkers>;

[[nodiscard]] std::expected<Route, codec::DecodeError> route_of(ByteView query);

// The index in protocol::Query of a query that has a route. For QueryAsPeer, that of the query inside.
[[nodiscard]] std::size_t kind_of(ByteView query);

// Short queries with costly responses wait in a PageQueue of their client.
enum class Queueing : std::uint8_t {
  none,
  page,     // read from the store, or searched in all shards
  listing,  // read from memory or from a few blocks of a table
};
[[nodiscard]] Queueing queueing_of(std::size_t kind);
// Whether a worker may hold the query for seconds. Such queries have limits of their own, and are no sign of load.
[[nodiscard]] bool is_long_poll(ByteView query);
// Whether a worker lets payments overtake the query, so that a slow response is no sign of a fault.
[[nodiscard]] bool is_background(std::size_t kind);
// Whether the response may repeat stored orders or certificates that are much larger than the query.
[[nodiscard]] bool echoes_stored_values(std::size_t kind);

[[nodiscard]] bool is_overloaded(ByteView answer);
[[nodiscard]] bool is_refusal(ByteView answer);

// Whether the refusal is temporary, so that a retry at this or another worker may succeed.
[[nodiscard]] bool asks_for_another_try(ByteView answer);

// The cause that a refusal as Unavailable gives; nothing for any other answer.
[[nodiscard]] std::optional<std::string> cause_of_unavailable(ByteView answer);

}  // namespace zef::balancer
