// The votes of validators for the next epoch: each is kept in the validator's store before it leaves (E2 in
// docs/reference/epoch-rules.md).
#pragma once

#include "daemon/store_guard.h"
#include "daemon/validator_key.h"
#include "reconfig/proposal.h"
#include "setup/peers.h"

namespace zef::setup {

// A signer that signs the vote, with the permission of an operator's key.
struct VoteSigner {
  std::string address;  // empty: the vote is signed with the validator's key itself
  std::filesystem::path tls;
  std::string tls_name = "controller";
  std::filesystem::path approver_key;
};

// Whose vote it is: of one validator, or of all validators of a local network.
struct VoterFlags : NetworkFlags {  // `network` is optional
  std::string store;
  daemon::StoreGuard guard;
  daemon::KeyFlags key;
  VoteSigner signer;
  std::string anchor;
  bool accept_rollback_risk = false;
};

struct Voter {
  std::string store;
  daemon::StoreGuard guard;
  daemon::KeyFlags key;  // with a signer: the approver's
  bool may_have_left;    // one of a local network's directory, which keeps those that were replaced
  VoteSigner signer{};
  std::string anchor{};
  bool accepts_rollback_risk = false;
};

// Who votes, and the newest epoch that their stores know.
struct Ballots {
  [[nodiscard]] static Result<Ballots> open(const VoterFlags& flags);
  // Adds the vote of each to the proposal: for approving it, or for adopting what a quorum approved.
  [[nodiscard]] Result<void> approve(reconfig::EpochProposal& proposal) const;
  [[nodiscard]] Result<void> adopt(reconfig::EpochProposal& proposal) const;
  // The newest epoch as a proposal would be that changes nothing.
  [[nodiscard]] protocol::NewEpoch now() const;

  protocol::Network network;
  std::vector<std::string> addresses;  // "" where not known
  std::vector<Voter> voters;
};

}  // namespace zef::setup
