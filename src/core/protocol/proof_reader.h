// Reads a proof (C1): which requests it vouches for and the form that it must have, before anything is hashed; then the
// links between them. No signature is looked at.
#pragma once

#include <algorithm>
#include <span>

#include "protocol/verification.h"

namespace zef::protocol {

[[nodiscard]] inline std::unexpected<Refusal> invalid(std::string why) {
  return refuse(InvalidCertificate{std::move(why)});
}

// What only the epoch and the kind of an agreement's value show.
template <class Agreement>
RuleResult<> check_agreement(const Agreement& value) {
  if (value.epoch != value.proposal.epoch) return invalid("an agreement of another epoch than its proposal");
  if (std::ranges::any_of(value.requests, [&](const Request& request) { return request.epoch != value.epoch; }))
    return invalid("an agreement about locks of another epoch");
  if (std::holds_alternative<Aborted>(value.proposal.decision) != value.requests.empty())
    return invalid("an agreement to abort executes nothing, one to confirm something");
  return {};
}

struct ProofReader {
  const Proof* proof = nullptr;  // must outlive this
  ProvenRequests result;
  const Request* follows = nullptr;  // the request of a Lock certificate: linked to, not executed

  // Finds all its requests, ascending.
  [[nodiscard]] RuleResult<> check_form();
  // Takes the hashes of these requests, and checks that each names the one before it.
  [[nodiscard]] RuleResult<> link(std::span<const Hash> hashes);

 private:
  void add(const Request& request) { result.items_.push_back({.request = &request, .hash = {}}); }
  // Which requests the certificate itself vouches for.
  RuleResult<> add_certified(const Confirm& confirm);
  RuleResult<> add_certified(const Lock& lock);
  RuleResult<> add_certified(const Late& late);
  RuleResult<> add_certified(const Commit& commit);
  template <class Other>
  RuleResult<> add_certified(const Other&) {
    return invalid("this kind of certificate executes no request");
  }
  RuleResult<> add_aborted(const Commit& commit);
};

}  // namespace zef::protocol
