// Migrates accounts to the newest epoch and completes their bounds, so that the previous committee can stop
// (docs/reference/epoch-rules.md, H12). Safe to interrupt: the validators list what remains.
//
// A pass reads one member's listing, or that of each member, shard by shard. It migrates the listed accounts at all members,
// so each listing starts at another shard and finds less. Passes repeat until one changes nothing.
//
// Thread rule: the executor's thread. Tasks must not outlive the sweeper, nor the sweeper the driver.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "client/instance_driver.h"
#include "migration/batch_link.h"

namespace zef::migration {

struct SweepReport {
  Epoch epoch = first_epoch;
  std::uint64_t moved = 0;
  std::uint64_t ended = 0;     // undecided instances
  std::uint64_t finished = 0;  // requests that bound their accounts (E5), or whose locks they inherited (P7)
  struct Left {
    Uid account;
    std::string why;
  };
  // The lists are those of the last pass.
  std::vector<Left> left;           // accounts that could not be moved now
  std::vector<std::string> silent;  // members that did not list their accounts
  // Per member, how many further accounts it still lists: they did not move there, or were not tried.
  std::map<std::string, std::uint64_t> lagging;
  // Accounts that are bound to a request which could not be finished now. The old committee is still needed for them.
  std::vector<Left> unfinished;
  // Accounts that are bound to a pair or to a request that validators refuse, and accounts that a quorum cannot open. No
  // sweep can change that.
  std::vector<Left> stuck;
  // Seats of the previous committee whose missing standings may free stuck accounts.
  std::set<ValidatorIndex> awaited{};
  // Outgoing members that did not give all their standings. They may be lost, so this is no failure.
  std::set<std::string> unheard{};
  double share_done = 0;    // an estimate for the first pass, which does nearly all of the work
  bool is_settled = false;  // the last pass changed nothing

  // H12: only stuck accounts remain.
  [[nodiscard]] bool is_swept() const {
    return is_settled && left.empty() && silent.empty() && lagging.empty() && unfinished.empty();
  }
};

class Sweeper {
 public:
  struct Options {
    double accounts_per_second = 0;                         // 0: no limit
    std::size_t at_once = 64;                               // of the accounts that cannot move in batches
    std::optional<MemberSigner> member = {};                // ends undecided instances (E9)
    Duration instance_time_max = std::chrono::seconds(30);  // for which a round may be overdue
    std::function<void(const SweepReport&)> progress = {};
    Epoch swept = first_epoch;  // the newest epoch that the validator has already swept
  };
  // Reads every member's listing.
  Sweeper(QuorumDriver& quorum, Options options);
  // Reads only the listing of this member. Both arguments must outlive the sweeper.
  Sweeper(BatchLinks& links, ValidatorConnection& own, Options options);
  Sweeper(Sweeper&&) noexcept;
  ~Sweeper();

  // Sweeps until a pass changes nothing, or only repeats the one before it.
  [[nodiscard]] Task<SweepReport> run();
  // By seat, the number of accounts that a sweep would migrate; empty if the member does not respond.
  [[nodiscard]] Task<std::vector<std::optional<std::uint64_t>>> count();
  // Only narrows bounds, and finishes the requests that remain.
  [[nodiscard]] Task<SweepReport> settle_bounds();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace zef::migration
