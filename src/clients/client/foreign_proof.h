// Proofs that come from another party, such as a payer's certificate. An acknowledgement by validators is no evidence that
// such a proof is genuine, so the client verifies it first.
//
// Thread rule: the executor's thread.
#pragma once

#include "client/quorum_driver.h"

namespace zef::client {

// Verifies the proof's chain and signatures, and E11 (docs/reference/epoch-rules.md) against the newest committee; then has a quorum execute
// it. invalid: it is malformed or wrongly signed. not_found: retired keys signed it, and today's validators have not executed it.
[[nodiscard]] Task<Outcome<ExecutionSummary>> execute_foreign(QuorumDriver& quorum, Proof proof);

// The same in one round trip, for a verified proof and a caller that has asked for epochs within the last seconds.
[[nodiscard]] Task<Outcome<void>> execute_receipt(QuorumDriver& quorum, Proof proof);

}  // namespace zef::client
