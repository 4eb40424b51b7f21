// The votes for one order, as submit.cpp and claim.cpp collect them. Internal to the quorum driver.
#pragma once

#include "client/quorum_impl.h"
#include "protocol/votes.h"

namespace zef::client {

struct Submission : Gathering {
  using Gathering::Gathering;

  Value value;
  Bytes encoded_value;
  Hash leaf;  // of the value: what votes sign
  Bytes query;
  bool checks_number = false;  // end_if_number_is_used() has run

  [[nodiscard]] const Request& request() const { return *request_in(value); }
};

inline constexpr int vote_helps_max = 4;  // for one validator that lags

inline Task<Asked<Vote>> ask_for_vote(const std::shared_ptr<Submission>& submission, ValidatorConnection& validator,
                                      Duration timeout) {
  return validator.vote({submission, &submission->query}, {submission, &submission->value}, timeout);
}

// Whether a validator that has executed a request with this number would refuse so.
[[nodiscard]] bool may_be_ahead(const Refusal& refusal, const Request& request);
Task<void> end_if_number_is_used(QuorumDriver::Impl& driver, std::shared_ptr<Submission> submission);

}  // namespace zef::client
