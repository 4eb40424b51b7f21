// Looks up what bears on a published claim, in an audit of all accounts (account_proof.h does it for one). A source is
// held only to its own requests and to confirmed ones, so no forgery by another source can accuse it.
// Thread rule: that of the workspace.
#pragma once

#include "audit/claim_rules.h"
#include "audit/workspace.h"

namespace zef::audit {

// For one review, after the ledger has settled.
class ClaimKnowledge {
 public:
  explicit ClaimKnowledge(Workspace& work) : work_(work) {}

  [[nodiscard]] Knowledge of(const AccountClaim& claim, const SourceState& claimant);

 private:
  // The first `length` requests of a chain.
  struct Prefix {
    const AuditedChain* chain = nullptr;
    std::uint64_t length = 0;
  };
  [[nodiscard]] Prefix binding(const AuditedAccount& record, SourceId source);
  [[nodiscard]] bool has_ended(const AuditedAccount& record, SourceId source);

  Workspace& work_;
  std::optional<AuditedAccount> sender_;  // of the last claim
};

}  // namespace zef::audit
