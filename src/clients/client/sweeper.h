// Moves all accounts of a network into its newest epoch, so that the committee before can stop (docs/reference/epoch-rules.md). Nothing is
// lost when it ends early: whoever sweeps next asks the validators what is left.
//
// Thread rule: the executor's thread. The driver outlives it; its tasks must not outlive it.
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
  std::uint64_t ended = 0;     // instances that nobody had decided
  std::uint64_t finished = 0;  // requests that bound their accounts (E5), or that standings disclosed
  struct Left {
    Uid account;
    std::string why;
  };
  std::vector<Left> left;           // that could not be moved now
  std::vector<std::string> silent;  // validators that do not say who is left
  // Validators that lack accounts, or have them behind, which enough others have moved; how many. They learn of each when it is
  // used.
  std::map<std::string, std::uint64_t> lagging;
  // Accounts that are bound to a request which could not be finished now. The old committee is still needed for them.
  std::vector<Left> unfinished;
  // Accounts that are bound to a pair, or to a request that validators refuse. Only their owners can change that.
  std::vector<Left> stuck;
  bool awaits_old_members = false;  // that did not answer, and may be able to free some of those
  double share_done = 0;            // of the first pass over the shards, which does nearly all of the work
};

class Sweeper {
 public:
  struct Options {
    double accounts_per_second = 0;  // 0: as fast as it goes
    std::size_t at_once = 64;
    const crypto::SigningKey* member = nullptr;             // of a validator, to end instances that nobody decides
    Duration instance_time_max = std::chrono::seconds(30);  // for which a round may be overdue
    std::function<void(const SweepReport&)> progress = {};
    std::uint64_t accounts_in_memory = census_accounts_max;  // per validator; at least one shard
  };
  Sweeper(QuorumDriver& quorum, Options options)
      : quorum_(quorum),
        instances_(quorum),
        options_(std::move(options)),
        pace_(quorum.executor(), options_.accounts_per_second) {}

  // Until no validator of the newest committee that answers has an account in an earlier epoch, or what is left was tried
  // several times.
  [[nodiscard]] Task<SweepReport> run();
  // How many stand earlier, by validator; nothing: it does not answer.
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
  Task<bool> settle_strays(std::size_t index, std::vector<Uid> accounts);
  Task<void> settle_stray(ValidatorConnection& validator, Uid account, std::size_t& settled);
  [[nodiscard]] bool is_behind(const Uid& account) const;
  [[nodiscard]] std::string moved_by(std::size_t validators) const;  // what is wrong with that; empty: nothing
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
  Census behind_;                   // at the last look
  std::map<Uid, std::string> why_;  // it did not move everywhere, at the last attempt
  bool settled_ = false;            // a stray, at the last look: that may have opened others
  bool insists_ = false;            // on moving accounts that may be stuck after it
};

}  // namespace zef::client
