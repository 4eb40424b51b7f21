// Compares the histories that several validators publish. Requests form a hash chain, so two histories of an account agree
// everywhere if the longer one contains the last request of the shorter one. Balances are not compared: a validator may lag.
// Heads of one validator from several sources, such as its bucket and a mirror, must form one chain.
//
// Thread rule: that of the auditors. One call at a time.
#pragma once

#include <set>

#include "audit/auditor.h"

namespace zef::audit {

class ForkFinder {
 public:
  struct Audited {
    Auditor* auditor;  // after advance()
    std::string name;
  };
  // The faults of each validator. A fork is reported for the later of the two in this list, although both certificates are
  // valid: more than a third of the committee has equivocated. Pass the same auditors each time.
  Task<Result<std::vector<std::vector<Fault>>>> find(std::vector<Audited> validators);
  // A head that an earlier run audited, at whatever URL.
  void remember(Auditor::Position position) { remembered_.push_back(std::move(position)); }

 private:
  Task<Result<std::optional<Fault>>> find_forked_head(Auditor& auditor, const std::vector<Audited>& validators);

  std::vector<Auditor::Position> remembered_;
  std::set<std::pair<std::size_t, protocol::Hash>>
      found_;  // requests, and the validator in whose books they were found
};

}  // namespace zef::audit
