// What validators are committed to at one sequence number, as far as a client has verified it (rules P2 and P3).
#pragma once

#include "base/executor.h"
#include "protocol/attempts.h"

namespace zef::client {

// One validator's report. Its lock and orders are authorised by the account's owner, at the position in question.
struct Commitment {
  std::uint64_t weight = 0;
  protocol::Round round;  // unverified
  std::optional<protocol::Release> lock{};
  std::vector<protocol::RequestOrder> orders{};  // its fast vote or bound; two orders permit no request
};

// The input and the by-product of a query for votes that rivals may contend.
struct Poll {
  // After a rival was reported and a quorum has responded, how long to wait for the other validators.
  Duration patience = std::chrono::milliseconds(250);
  // Whether the caller can continue with attempts, so that a fast order need not wait for slow validators either.
  bool can_attempt = false;
  // Whether the previous number's certificate has only just been sent, so that the query may overtake it.
  bool follows_proof = false;
  // One for each validator that has refused with Contended, and an empty one for each that has prepared. Set only if the
  // query has failed with that refusal.
  std::vector<Commitment> reports{};
};

}  // namespace zef::client
