// Chooses among the later epochs that validators name (docs/reference/epoch-rules.md, H14). Retired keys can sign a rival of
// any past epoch, so valid signatures alone do not decide. Thread rule: that of the network's epochs.
#pragma once

#include "client/quorum/verdict.h"
#include "protocol/epochs.h"

namespace zef::client {

class EpochTally {
 public:
  // `asked` has the committee that responds, and outlives this.
  explicit EpochTally(const Network& asked) : asked_(asked), known_(asked.newest()) {}

  // The first epoch to ask for.
  [[nodiscard]] Epoch from() const { return Epoch(known_.epoch.value() + 1); }
  // Adds one validator's response, unless it starts with an invalid decision.
  void add(Weight weight, std::vector<Adoption> decisions);
  // Teaches the network the epochs that more than f of the weight names. If a quorum has responded, or no further response
  // is expected, it also teaches those on which all lists agree.
  void choose(bool is_complete);
  // Whether a valid next epoch was named, but none was chosen.
  [[nodiscard]] bool is_undecided() const { return !lists_.empty() && known_.newest().epoch == known_.epoch; }

 private:
  struct List {
    Weight weight;
    std::vector<Adoption> decisions;  // never empty
  };
  const Network& asked_;
  const Network& known_;  // the newest epoch before the query
  std::vector<List> lists_;
};

}  // namespace zef::client
