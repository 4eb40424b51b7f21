// Decides which of several clients that signed the same request reports it, for a request that has no space for a tag: the
// claim of a cheque. Each signs a batch with a random second leaf, so their signatures differ. A validator keeps the first
// order that it votes for (S4), and the client whose signature has the most weight wins.
//
// sdk/js/src/first_signer.js follows the same rule. Thread rule: the executor's thread.
#pragma once

#include "client/quorum_driver.h"
#include "crypto/keys.h"

namespace zef::client {

[[nodiscard]] BatchSignature unique_signature(const NetworkId& network, const crypto::SigningKey& key,
                                              const Request& request, Rng& rng);

// For an order that is certified, and that the caller has not executed. Execution erases the evidence, so a client that
// has lost gives the winner time before it returns, and one that finds the request executed has lost.
[[nodiscard]] Task<bool> is_first_signer(QuorumDriver& quorum, RequestOrder order, const crypto::SigningKey& key);
// Gives the client that signed a request time to execute it.
[[nodiscard]] Task<void> yield_to_signer(QuorumDriver& quorum, Request request);

}  // namespace zef::client
