// The votes for one fast order, attempt or release, as submit.cpp collects them. Internal to the quorum driver.
#pragma once

#include "client/quorum/quorum_impl.h"
#include "protocol/request_rules.h"
#include "protocol/votes.h"

namespace zef::client {

struct Submission : Gathering {
  using Gathering::Gathering;

  Request request;
  PublicKey owner;
  std::variant<Value, RoundVote> wanted;
  Bytes vote_prefix;  // how a response with that vote begins
  Hash leaf;          // what such a vote signs
  Bytes query;
  bool is_fast = false;        // the query is a SubmitOrder
  bool checks_number = false;  // end_if_number_is_used() has run

  Duration patience{};
  bool can_attempt = false;
  bool follows_proof = false;
  std::vector<Commitment> rivals;  // of the validators that have refused with Contended
  Weight responded = 0;            // with a vote or a final refusal, except those that vote in no round
  bool awaits_stragglers = false;
};

inline constexpr int vote_helps_max = 4;  // for one validator that lags

// Whether waiting cannot help, as for a fast order at a validator that has entered a round (P5).
[[nodiscard]] bool is_permanent(const Refusal& refusal);
// Whether a validator that has executed a request with this number would refuse so.
[[nodiscard]] bool may_be_ahead(const Refusal& refusal, const Request& request);
Task<void> end_if_number_is_used(QuorumDriver::Impl& driver, std::shared_ptr<Submission> submission);

// Drops whatever in a validator's report is not the owner's at the account's next position.
[[nodiscard]] Commitment verified_commitment(QuorumDriver::Impl& driver, const ValidatorConnection& validator,
                                             const AccountFacts& account, const Uid& uid, Contended reported);

}  // namespace zef::client
