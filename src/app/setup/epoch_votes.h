// The votes of validators for the next epoch: each is kept in the validator's store before it leaves (E2 in
// docs/reference/epoch-rules.md).
#pragma once

#include <map>

#include "daemon/store_guard.h"
#include "daemon/validator_key.h"
#include "protocol/reports.h"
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
  enum class Keys { needed, unused };
  [[nodiscard]] static Result<Ballots> open(const VoterFlags& flags, Keys keys = Keys::needed);
  // Adds the vote of each to the proposal: for approving it, or for adopting what a quorum approved.
  [[nodiscard]] Result<void> approve(reconfig::EpochProposal& proposal) const;
  [[nodiscard]] Result<void> adopt(reconfig::EpochProposal& proposal) const;

  // E13. These store their votes in the consent of each, instead of a file.
  using Consents = std::map<protocol::ValidatorIndex, protocol::Consent>;
  [[nodiscard]] Result<Consents> consent(const protocol::Consent& terms,
                                         const std::optional<protocol::Approval>& carried) const;
  // Errors: also refused (a validator has not swept, and does not leave accounts behind).
  [[nodiscard]] Result<void> adopt_consented(const protocol::Approval& approval) const;
  // Returns the proposal, or nothing if none of them has a consent. It needs no keys.
  [[nodiscard]] Result<std::optional<protocol::Approve>> withdraw() const;
  // The highest round of their ballots for the next epoch.
  [[nodiscard]] protocol::Round round() const;

  // The newest epoch as a proposal would be that changes nothing.
  [[nodiscard]] protocol::NewEpoch now() const;

  protocol::Network network;
  std::vector<std::string> addresses;  // "" where not known
  std::vector<Voter> voters;
  std::pair<protocol::Epoch, protocol::Round> latest_ballot{};
};

}  // namespace zef::setup
