// What differs in the audit of one account: the requests that answer its published claims are looked up one by one, and
// the result is a conditional balance instead of an audited ledger. Thread rule: that of the workspace.
#pragma once

#include "audit/auditor.h"
#include "audit/source.h"

namespace zef::audit {

struct AccountProof {
  ProvenAccount account;
  bool is_known = false;  // to the genesis or any source
  std::vector<std::string> gaps;
  std::uint64_t quorum_since_epoch = 0;  // that of AuditResult, for this account and its credits
};

class AccountAudit {
 public:
  AccountAudit(Workspace& work, std::deque<Source>& sources) : work_(work), sources_(sources) {}

  Task<Knowledge> knowledge_of(const AccountClaim& claim, Source& claimant);
  // These two follow the review of the claims.
  Task<Result<void>> find_opening();
  [[nodiscard]] Result<AccountProof> prove(const AuditResult& report);

 private:
  // One certified request, and who publishes it.
  struct Support {
    Fact fact;
    std::vector<SourceId> sources = {};
    bool is_trusted = false;  // any of their certificates
  };
  Task<std::vector<Support>> find_everywhere(protocol::Uid account, std::uint64_t number, const Source* except);
  // The only one that is confirmed; nullptr if there is none.
  [[nodiscard]] const Support* confirmed_of(const std::vector<Support>& all) const;

  Workspace& work_;
  std::deque<Source>& sources_;
  RequestFinder own_finder_;
  RequestFinder other_finder_;
  Sorter answered_;  // credits: sender, number, amount, source, the head that claimed it, whether it is trusted
  std::vector<Support> openings_;
};

}  // namespace zef::audit
