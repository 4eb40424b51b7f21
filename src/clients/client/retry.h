// Repeats a query while a validator, or the platform in front of it, asks the client to try again. A broken connection
// is the transport's concern (transport.h). Thread rule: the executor's thread.
#pragma once

#include <memory>
#include <string_view>

#include "client/validator_connection.h"

namespace zef::client {

// Starts the text of an Unavailable that the transport makes up when a URL leads to no gateway. It is not retried.
inline constexpr std::string_view no_gateway_prefix = "no gateway: ";

// Returns the first response that is not a transient refusal, or else the last one. Delays double, and are at least as
// long as a refusal states.
[[nodiscard]] Task<Result<Bytes>> call_with_retries(Executor& executor, net::RpcClient& validator,
                                                    std::shared_ptr<const Bytes> query, Duration timeout,
                                                    Retries retries = {});

}  // namespace zef::client
