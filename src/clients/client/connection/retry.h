// Repeats a query while a validator, or the platform in front of it, asks the client to try again. A broken connection
// is the transport's concern (transport.h). Thread rule: the executor's thread.
#pragma once

#include <memory>

#include "client/connection/validator_connection.h"

namespace zef::client {

template <class... Kinds>
[[nodiscard]] bool holds_any(const Refusal& refusal) {
  return (std::holds_alternative<Kinds>(refusal) || ...);
}
[[nodiscard]] inline bool is_transient(const Refusal& refusal) {
  return holds_any<Overloaded, Unavailable, Moved>(refusal);
}
[[nodiscard]] inline Duration asked_delay(const Refusal& refusal) {
  const auto* overloaded = std::get_if<Overloaded>(&refusal);
  return overloaded ? std::min<Duration>(std::chrono::milliseconds(overloaded->retry_after_ms), std::chrono::seconds(5))
                    : Duration::zero();
}

// Returns the first response that is not a transient refusal, or else the last one. Delays double, and are at least as
// long as a refusal states.
[[nodiscard]] Task<Result<Bytes>> call_with_retries(Executor& executor, net::RpcClient& validator,
                                                    std::shared_ptr<const Bytes> query, Duration timeout,
                                                    Retries retries = {});

}  // namespace zef::client
