// Catches up a validator before it joins the committee, so that payments do not wait for it later
// (docs/reference/epoch-rules.md). Accounts are discovered on the new validator itself, starting from the genesis
// accounts, and compared with the committee in batches. Safe to interrupt: the validator keeps the progress.
// Thread rule: the executor's thread. The driver and the connection outlive the task.
#pragma once

#include <string>
#include <vector>

#include "migration/batch_link.h"

namespace zef::migration {

struct CatchUpReport {
  std::uint64_t compared = 0;  // accounts
  std::uint64_t brought = 0;   // those of them that lagged
  struct Left {
    Uid account;
    std::string why;
  };
  std::vector<Left> left;
  std::uint64_t proofs = 0;  // submitted in batches
};

struct CatchUpOptions {
  double accounts_per_second = 0;         // 0: no limit
  std::vector<HistorySource*> sources{};  // read before the committee's own history
  OnAvoided on_avoided{};                 // one of them has failed, lied or been slow
};

// Catches up each account to the state that more than f weight reports when queried. An `accounts_per_second` of 0
// means no limit. unavailable: the newcomer does not respond.
[[nodiscard]] Task<Outcome<CatchUpReport>> catch_up_newcomer(QuorumDriver& quorum, ValidatorConnection& newcomer,
                                                             double accounts_per_second);

[[nodiscard]] Task<Outcome<CatchUpReport>> catch_up_newcomer(QuorumDriver& quorum, ValidatorConnection& newcomer,
                                                             CatchUpOptions options);

// Calls `show` about every second with the operations that the validator has executed since the first call, and the
// number that would bring it level with the committee. Runs until it is destroyed.
using CatchUpProgress = std::function<void(std::uint64_t done, std::uint64_t total)>;
[[nodiscard]] Task<void> watch_catch_up(QuorumDriver& quorum, ValidatorConnection& validator, CatchUpProgress show);

}  // namespace zef::migration
