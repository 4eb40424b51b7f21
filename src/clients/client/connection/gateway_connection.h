// A connection to a validator's gateway, whose frames travel as HTTP requests. Short queries of one loop iteration share
// a batch request (protocol/batch_request.h). For this module only. Thread rule: the executor's thread.
#pragma once

#include "base/executor.h"
#include "net/transport.h"

namespace zef::client {

// Connects only with its first frame. Its HTTP client is its own, so a slow validator holds up no other.
[[nodiscard]] Result<std::unique_ptr<net::Connection>> connect_to_gateway(Executor& executor,
                                                                          const net::Address& address,
                                                                          const net::Limits& limits);

}  // namespace zef::client
