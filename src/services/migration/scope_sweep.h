// The sweep of a few adjacent shards. Internal to the sweeper (sweeper.h), which runs several at a time.
//
// Thread rule: the executor's thread.
#pragma once

#include "client/instance_driver.h"
#include "migration/batch_migration.h"
#include "migration/pace.h"
#include "migration/sweeper.h"

namespace zef::migration {

// What the scopes of one sweep share.
struct SweepContext {
  SweepContext(QuorumDriver& quorum_in, Sweeper::Options options_in)
      : quorum(quorum_in),
        instances(quorum_in),
        options(std::move(options_in)),
        pace(quorum_in.executor(), options.accounts_per_second),
        batches(quorum_in) {}

  // Waits for effects in flight. Returns the median of the validators' numbers of accounts.
  Task<std::uint64_t> settle_effects();
  void show_progress() const {
    if (options.progress) options.progress(report);
  }

  QuorumDriver& quorum;
  InstanceDriver instances;
  Sweeper::Options options;
  Pace pace;
  BatchMigration batches;
  SweepReport report;         // its counters are current; its lists are those of the scopes that have ended
  std::uint64_t changes = 0;  // attempts to move or settle an account
};

class ScopeSweep {
 public:
  // `lanes`: how many scopes run at a time. `weight`: this scope's part of SweepReport::share_done.
  ScopeSweep(SweepContext& context, CensusScope scope, std::size_t lanes, double weight = 0);

  Task<void> sweep();
  Task<void> sweep_active();
  Task<void> finish_bound_accounts();
  Task<void> list_remaining();  // changes nothing
  // Only its lists are used.
  [[nodiscard]] SweepReport& found() { return report_; }

 private:
  [[nodiscard]] bool has_all_shards() const { return scope_.end - scope_.first == shard_count; }
  [[nodiscard]] std::set<Uid> find_behind() const;
  void advance_progress(double share_of_scope);
  Task<void> move_all(std::set<Uid> accounts);
  Task<void> move_page(ShardId shard, std::span<const Uid> accounts, std::vector<Uid>& unusual, double share);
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
  Task<void> finish_bound(Uid account, std::size_t& existing);
  Task<Outcome<Proof>> reveal_start(Uid instance, std::optional<RequestOrder> lock);
  Task<std::string> free_held(Uid account, Refusal held);
  Task<std::string> free_locked(Uid account, Request lock, std::optional<RequestOrder> order);

  SweepContext& context_;
  QuorumDriver& quorum_;
  CensusScope scope_;
  std::size_t at_once_;  // accounts that are handled singly
  std::size_t lanes_;
  double weight_;
  double share_ = 0;  // of this scope, so far
  SweepReport report_;
  Census behind_;                   // the last census
  std::map<Uid, std::string> why_;  // why the last attempt did not move an account everywhere
  bool settled_ = false;            // the last round settled a stray account, which may have opened others
  bool moves_lagging_ = false;  // no account is behind, so this round moves those that single validators have missed
  bool insists_ = false;        // move accounts even if they become stuck
};

}  // namespace zef::migration
