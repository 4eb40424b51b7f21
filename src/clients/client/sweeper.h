// Migrates all accounts to the newest epoch, so that the previous committee can stop (docs/reference/epoch-rules.md).
// Safe to interrupt: the next sweep queries the validators for the remaining accounts.
//
// Before it ends an instance (E9), a sweep sends the next epoch to the instance's validators, in case one missed the
// announcement. A worker that refuses a proposer checks its store for that epoch, and the sweep retries.
//
// Thread rule: the executor's thread. Tasks must not outlive the sweeper, nor the sweeper the driver.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "client/census.h"
#include "client/instance_driver.h"
#include "client/pace.h"

namespace zef::client {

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
};

class Sweeper {
 public:
  struct Options {
    double accounts_per_second = 0;  // 0: no limit
    std::size_t at_once = 64;
    const crypto::SigningKey* member = nullptr;             // a validator's key, to end undecided instances
    Duration instance_time_max = std::chrono::seconds(30);  // for which a round may be overdue
    std::function<void(const SweepReport&)> progress = {};
    std::uint64_t accounts_in_memory = census_accounts_max;  // per validator; at least one shard
  };
  Sweeper(QuorumDriver& quorum, Options options)
      : quorum_(quorum),
        instances_(quorum),
        options_(std::move(options)),
        pace_(quorum.executor(), options_.accounts_per_second) {}

  // Sweeps until no responding member has an account in an earlier epoch, or the rest has failed several times.
  [[nodiscard]] Task<SweepReport> run();
  // Each validator's number of accounts in earlier epochs; empty if it does not respond.
  [[nodiscard]] Task<std::vector<std::optional<std::uint64_t>>> count();
  // The last step of run() alone: narrows bounds, and finishes the requests that remain. It moves no other account.
  [[nodiscard]] Task<SweepReport> settle_bounds();

 private:
  Task<std::uint64_t> settle_effects();
  Task<void> sweep_all(const std::vector<CensusScope>& scopes);
  Task<void> report_remaining(const std::vector<CensusScope>& scopes);
  Task<void> sweep_scope();
  void report_progress(double share_of_scope);
  [[nodiscard]] bool has_all_shards() const { return scope_.end - scope_.first == shard_count; }
  Task<std::set<Uid>> find_lagging();
  struct Strays {
    std::size_t settled = 0;
    std::size_t denied = 0;  // by a quorum
    std::size_t proven = 0;  // denied, although the validator has a certificate of the opening
  };
  Task<Strays> settle_strays(std::size_t index, std::vector<Uid> accounts);
  Task<void> settle_stray(ValidatorConnection& validator, Uid account, Strays& strays);
  [[nodiscard]] bool is_behind(const Uid& account) const;
  [[nodiscard]] std::string moved_by(std::size_t validators) const;  // an error, unless these are all voters
  Task<void> move(Uid account);
  Task<void> finish_bound_accounts();
  Task<void> finish_bound(Uid account, std::size_t& existing);
  Task<Outcome<Proof>> reveal_start(Uid instance, std::optional<RequestOrder> lock);
  Task<std::string> free_held(Uid account, Refusal held);
  Task<std::string> free_locked(Uid account, Request lock, std::optional<RequestOrder> order);

  QuorumDriver& quorum_;
  InstanceDriver instances_;
  Options options_;
  Pace pace_;
  SweepReport report_;
  CensusScope scope_;               // the lists in report_ are about these shards, until a pass ends
  std::uint64_t changes_ = 0;       // attempts to move or settle an account
  Census behind_;                   // the last census
  std::map<Uid, std::string> why_;  // why the last attempt did not move an account everywhere
  bool settled_ = false;            // the last round settled a stray account, which may have opened others
  bool insists_ = false;            // move accounts even if they become stuck
};

}  // namespace zef::client
