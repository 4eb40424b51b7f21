// The validators' operators, who change the committee and the fees under load (docs/reference/epoch-rules.md): they set
// up newcomers, vote, notify the validators, migrate the accounts and stop outgoing validators. Byzantine ones vote for
// everything, and never stop. Sometimes two proposals compete, and the operators try to get both decided.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "client/quorum_driver.h"
#include "migration/sweeper.h"
#include "protocol/ballot.h"
#include "protocol/reports.h"
#include "sim/committees.h"
#include "sim/rival_judge.h"
#include "sim/validator.h"

namespace zef::sim {

class Operators {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const SimGenesis& genesis;
    const Committees& committees;  // learns of what is decided
    const std::vector<std::unique_ptr<Validator>>& validators;
    const std::vector<net::Address>& addresses;
    Workload& workload;
    std::function<bool()> may_change;       // after a sweep: the next change may begin
    std::function<bool()> adversary_ready;  // before each change
    std::function<bool(protocol::ShardId)> has_accounts;
    std::function<bool(const protocol::Uid&)> has_honest_owner;
    RivalJudge& rivals;
    Liveness& liveness;
    Journal& journal;
    bool stops_outgoing;
  };
  Operators(World world, SimRng rng);
  Operators(const Operators&) = delete;
  Operators& operator=(const Operators&) = delete;
  ~Operators();

  void start();
  // Disables pauses once the faults have stopped.
  void hurry() { hurries_ = true; }
  // All planned epoch changes and their sweeps are complete.
  [[nodiscard]] bool idle() const { return idle_; }
  [[nodiscard]] MonotonicTime changed_at() const { return changed_at_; }  // when the last epoch was decided or swept
  [[nodiscard]] const std::string& state() const { return state_; }       // for reports
  [[nodiscard]] const std::string& stuck() const { return stuck_; }       // an account that does not move

 private:
  // A proposal and what was signed for it, by round.
  struct Sheet {
    protocol::NewEpoch next;
    std::map<protocol::Round, protocol::BallotVotes> approved;
    std::map<protocol::Round, protocol::BallotVotes> adopted;
    std::optional<protocol::Approval> carried;
    std::optional<protocol::Adoption> decision;
  };
  Task<void> change_all();
  Task<void> start_newcomers(std::vector<PlannedSeat> seats);
  void propose_nonsense(protocol::NewEpoch next);
  Task<void> pause(Duration most);
  [[nodiscard]] protocol::NewEpoch same_seats() const;
  [[nodiscard]] protocol::NewEpoch draft(const std::vector<PlannedSeat>& seats);
  // Decides one of the proposals, at random.
  void decide(std::vector<protocol::NewEpoch> proposals);
  void vote(Sheet& sheet, protocol::Round round);
  void adopt(Sheet& sheet);
  void vote_on_old_proposal();
  // `cast` takes a ledger::EpochVoter and returns the task that votes. Whether the vote is new.
  template <class What, class Cast>
  bool sign(std::size_t validator, const protocol::Network& newest, const What& what, Cast cast,
            protocol::BallotVotes& votes);
  Task<void> announce();
  Task<void> sweep();
  Task<migration::SweepReport> sweep_as_healers(std::vector<std::size_t> members);
  void stop_outgoing();

  World world_;
  SimRng rng_;
  SimExecutor& process_;
  std::unique_ptr<net::Transport> transport_;
  client::QuorumDriver quorum_;
  MonotonicTime changed_at_{};
  bool hurries_ = false;
  bool idle_ = false;
  bool all_vote_ = false;  // in this round, if they may
  std::string state_;
  std::string stuck_;
  std::map<std::size_t, protocol::HealerProgress> progress_;  // of each validator's own sweeps
  // What each honest validator has approved, by number and round.
  std::map<std::tuple<std::size_t, protocol::Epoch, protocol::Round>, protocol::Hash> approved_;
  TaskScope scope_;
};

}  // namespace zef::sim
