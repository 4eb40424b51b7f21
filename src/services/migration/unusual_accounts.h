// The accounts that a sweep handles one at a time: those with votes, locks or bounds, and those that a quorum does not have
// open. Internal to the sweeper (sweeper.h).
//
// Before it ends an instance (E9), a sweep sends the next epoch to the instance's validators, in case one missed the
// announcement. A worker that refuses a proposer checks its store for that epoch, and the sweep retries.
//
// Thread rule: the executor's thread. Calls may overlap. The arguments of the constructor outlive the object.
#pragma once

#include "migration/sweeper.h"

namespace zef::migration {

enum class Handled {
  migrated,
  unchanged,
  // After these two, further accounts of the listing may fare no better.
  fruitless,  // the listing may be false, or the previous committee gone
  lags        // the lister alone is at fault
};

class UnusualAccounts {
 public:
  // Each call adds to the report's counters and lists.
  UnusualAccounts(QuorumDriver& quorum, const Sweeper::Options& options, SweepReport& report)
      : quorum_(quorum), instances_(quorum), options_(options), report_(report) {}

  // Migrates an account that `lister` has in an earlier epoch, and completes its bound. `insists`: even if it becomes stuck.
  [[nodiscard]] Task<Handled> migrate(ValidatorConnection& lister, Uid account, bool insists);
  // E12: narrows the account's bound, and completes the request that remains.
  [[nodiscard]] Task<Handled> settle_bound(Uid account);

 private:
  Task<Handled> settle_unopened(ValidatorConnection& lister, Uid account);
  Task<void> finish_bound(Uid account);
  Task<std::set<ValidatorIndex>> find_silent(Uid account);
  Task<Outcome<Proof>> reveal_start(Uid instance, std::optional<RequestOrder> lock);
  // These return why the account stays in its epoch, or an empty string if it is in the newest.
  Task<std::string> free_held(Uid account, Refusal held);
  Task<std::string> free_locked(Uid account, Request request, std::optional<RequestOrder> order);

  QuorumDriver& quorum_;
  InstanceDriver instances_;
  const Sweeper::Options& options_;
  SweepReport& report_;
  std::set<Uid> undecided_;  // held by an instance that could not be ended
};

}  // namespace zef::migration
