// The response of a worker or balancer whose RPC server refuses a connection or cannot send a response (net/rpc.h).
// Balancers pass both refusals on without a retry. Pure.
#pragma once

#include "base/result.h"
#include "protocol/messages.h"

namespace zef::ledger {

[[nodiscard]] inline Bytes transport_refusal(const Error& why) {
  protocol::Refusal refusal = protocol::Overloaded{.retry_after_ms = 100};
  if (why.kind != ErrorKind::unavailable) refusal = protocol::Malformed{why.message};
  return codec::encode(protocol::Answer(protocol::Refused{std::move(refusal)}));
}

}  // namespace zef::ledger
