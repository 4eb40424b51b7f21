// Helpers for proofs and their requests that the client and the wallet share. Internal. Pure; any thread.
#pragma once

#include "client/connection/outcome.h"
#include "protocol/verification.h"

namespace zef::client {

// Checks the proof's form, links and signatures, but not whether its signers have retired (E11).
[[nodiscard]] inline RuleResult<VerifiedProof> verify_one_proof(const Network& network, Proof proof) {
  RootCaches caches = make_caches(network.committee, 1, 1, 0);
  VerificationBatch batch(network, caches);
  const std::size_t index = batch.add(std::move(proof));
  batch.run();
  return batch.take_proof(index);
}

// The proof stays valid, because each request links only to its predecessor.
inline void drop_requests_before(Proof& proof, SequenceNumber first) {
  std::erase_if(proof.earlier, [&](const Request& request) { return request.sequence_number < first; });
}

// Empty if `request` is null or is not a transfer.
[[nodiscard]] inline std::vector<Payment> payments_of(const Request* request, const Uid& recipient) {
  std::vector<Payment> payments;
  if (const auto* transfer = request ? std::get_if<Transfer>(&request->operation) : nullptr)
    for (const Payment& payment : transfer->payments)
      if (payment.recipient == protocol::Address(Account{recipient})) payments.push_back(payment);
  return payments;
}

}  // namespace zef::client
