// Attempts, their certificates and their releases, for tests of rules P.
//
//   const TestAttempt attempt(net, request, key, 2);  // in round 2
//   shard.handle(attempt.verified(), now);
//   shard.handle(verified(net, attempt.release(Prepare{}, epoch)), now);
#pragma once

#include "protocol/testing/fixture.h"

namespace zef::protocol::testing {

// Adds the message to a batch, and returns what `take` returns for it.
template <class Verified>
[[nodiscard]] RuleResult<Verified> verify_alone(const TestNetwork& net, auto message,
                                                RuleResult<Verified> (VerificationBatch::*take)(std::size_t)) {
  RootCaches caches = test_caches();
  VerificationBatch batch(net.network(), caches);
  const std::size_t index = batch.add(std::move(message));
  batch.run();
  return (batch.*take)(index);
}
[[nodiscard]] inline RuleResult<VerifiedAttempt> verify(const TestNetwork& net, SubmitAttempt attempt) {
  return verify_alone(net, std::move(attempt), &VerificationBatch::take_attempt);
}
[[nodiscard]] inline RuleResult<VerifiedRelease> verify(const TestNetwork& net, Release release) {
  return verify_alone(net, std::move(release), &VerificationBatch::take_release);
}

struct TestAttempt {
  const TestNetwork* net;
  Secret secret;
  RoundOrder order;

  // Attempts with different `salt` have different secrets.
  TestAttempt(const TestNetwork& network, const Request& request, const crypto::SigningKey& key, std::uint32_t round,
              std::uint8_t salt = 0)
      : net(&network), secret{{salt, 1}} {
    order.attempt = {Round(round), hash_of(net->id(), request), commitment_to(secret)};
    order.order = {request, key.public_key(), net->sign(order.attempt, key), {}};
  }

  // Signed by the first quorum of that epoch.
  [[nodiscard]] RoundCertificate certificate(decltype(RoundVote::kind) kind = Prepare{},
                                             std::uint64_t epoch = 0) const {
    RoundCertificate made{{kind, Epoch(epoch), order.attempt}, {}};
    for (const std::size_t signer : net->quorum())
      made.votes.emplace_back(ValidatorIndex(static_cast<std::uint16_t>(signer)),
                              net->sign(made.vote, net->validator_key(signer, Epoch(epoch))));
    return made;
  }
  [[nodiscard]] Release release(decltype(RoundVote::kind) kind = Prepare{}, std::uint64_t epoch = 0) const {
    return {order, secret, certificate(kind, epoch)};
  }
};

}  // namespace zef::protocol::testing
