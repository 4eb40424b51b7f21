// What differs in the audit of one account: the requests that answer its claims are looked up one by one, and the result is
// a conditional balance instead of a ledger. Thread rule: that of the workspace.
#pragma once

#include "audit/source.h"

namespace zef::audit {

struct AccountProof {
  books::AccountRow state;
  bool is_known = false;  // to the genesis or any source
  std::vector<std::string> gaps;
};

class AccountAudit {
 public:
  AccountAudit(Workspace& work, std::deque<Source>& sources) : work_(work), sources_(sources) {}

  Task<Knowledge> knowledge_of(const Claim& claim, Source& claimant);
  // After the claims were reviewed.
  Task<Result<AccountProof>> prove();

 private:
  Task<std::optional<Fact>> find_anywhere(protocol::Uid account, std::uint64_t number, const Source* except);

  Workspace& work_;
  std::deque<Source>& sources_;
  RequestFinder own_finder_;
  RequestFinder other_finder_;
  Sorter answered_;  // credits: sender, number, amount, source, the head that claimed it
};

}  // namespace zef::audit
