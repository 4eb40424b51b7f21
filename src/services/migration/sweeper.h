// Migrates all accounts to the newest epoch, so that the previous committee can stop (docs/reference/epoch-rules.md).
// Safe to interrupt: the next sweep queries the validators for the remaining accounts.
//
// Active accounts come first, because any client can split the votes of their open orders until they have migrated.
// Then several ranges of shards are swept at a time (scope_sweep.h), so that all workers share the load.
//
// Before it ends an instance (E9), a sweep sends the next epoch to the instance's validators, in case one missed the
// announcement. A worker that refuses a proposer checks its store for that epoch, and the sweep retries.
//
// Thread rule: the executor's thread. Tasks must not outlive the sweeper, nor the sweeper the driver.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "client/instance_driver.h"
#include "migration/census.h"
#include "migration/pace.h"

namespace zef::migration {

struct SweepReport {
  std::uint64_t moved = 0;
  std::uint64_t ended = 0;     // undecided instances
  std::uint64_t finished = 0;  // requests that bound their accounts (E5), or that standings disclosed
  struct Left {
    Uid account;
    std::string why;
  };
  std::vector<Left> left;           // accounts that could not be moved now
  std::vector<std::string> silent;  // validators that did not list their accounts
  // Per validator, how many migrated accounts it lacks or has in an earlier epoch. Each is caught up when it is used.
  std::map<std::string, std::uint64_t> lagging;
  // Accounts that are bound to a request which could not be finished now. The old committee is still needed for them.
  std::vector<Left> unfinished;
  // Accounts that are bound to a pair or to a request that validators refuse, and accounts that a quorum cannot open. No
  // sweep can change that.
  std::vector<Left> stuck;
  bool awaits_old_members = false;  // silent previous members may be able to free some stuck accounts
  double share_done = 0;            // of the first pass over the shards, which does nearly all of the work
  bool active_done = false;         // in a large network: the accounts that were active at the start have been swept
  // Outgoing members that did not give all their standings or list their open votes. They may be lost, so this is no failure.
  std::set<std::string> unheard{};
};

struct SweepContext;
class ScopeSweep;

class Sweeper {
 public:
  struct Options {
    double accounts_per_second = 0;                         // 0: no limit
    std::size_t at_once = 64;                               // of the accounts that cannot move in batches
    const crypto::SigningKey* member = nullptr;             // a validator's key, to end undecided instances
    Duration instance_time_max = std::chrono::seconds(30);  // for which a round may be overdue
    std::function<void(const SweepReport&)> progress = {};
    std::uint64_t accounts_in_memory = 4 * census_accounts_max;  // per validator; at least one shard
  };
  Sweeper(QuorumDriver& quorum, Options options);
  Sweeper(Sweeper&&) noexcept;
  ~Sweeper();

  // Sweeps until no responding member has an account in an earlier epoch, or the rest has failed several times.
  [[nodiscard]] Task<SweepReport> run();
  // Each validator's number of accounts in earlier epochs; empty if it does not respond.
  [[nodiscard]] Task<std::vector<std::optional<std::uint64_t>>> count();
  // The last step of run() alone: narrows bounds, and finishes the requests that remain. It moves no other account.
  [[nodiscard]] Task<SweepReport> settle_bounds();

 private:
  using Step = Task<void> (ScopeSweep::*)();
  // Runs the step for all shards, and replaces the report's lists by what it finds. Returns the number of scopes.
  Task<std::size_t> run_pass(std::uint64_t accounts, Step step, bool counts_progress = false);
  Task<void> run_scope(CensusScope scope, std::size_t lanes, Step step, double weight);
  Task<void> report_remaining(std::uint64_t accounts);

  std::unique_ptr<SweepContext> context_;
};

}  // namespace zef::migration
