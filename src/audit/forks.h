// Compares the histories that several validators publish. Requests form a hash chain, so two histories of an account agree
// everywhere if the longer one contains the last request of the shorter one. Balances are not compared: a validator may lag.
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

 private:
  std::set<std::pair<std::size_t, protocol::Hash>>
      found_;  // requests, and the validator in whose books they were found
};

}  // namespace zef::audit
