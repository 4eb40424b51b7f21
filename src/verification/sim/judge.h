// The invariant checkers. During a run: each validator's workers together hold the genesis supply (I4), nothing is
// certified twice (I1), no UID is created twice (I2), and observed votes survive every restart (I5). After the faults
// stop, an honest client catches up all honest validators. They must then agree on every account (I3), in memory and in
// their WALs, and hold exactly the supply.
//
// Thread rule: the simulation's thread.
#pragma once

#include <bitset>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "client/quorum_driver.h"
#include "sim/chronicle.h"
#include "sim/committees.h"
#include "sim/group_judge.h"
#include "sim/money.h"
#include "sim/payment_judge.h"
#include "sim/reports.h"
#include "sim/rival_judge.h"
#include "sim/round_judge.h"
#include "sim/validator.h"
#include "sim/witness.h"

namespace zef::sim {

class Judge {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const protocol::Genesis& genesis;
    const protocol::Network& rules;
    const std::vector<std::unique_ptr<Validator>>& validators;
    const std::vector<net::Address>& addresses;
    const Committees& committees;
    const std::vector<bool>& byzantine;
    bool beyond_f;  // disables cross-validator checks
    // What the honest owner of an account has signed at that number: nothing if the account has none.
    std::function<std::optional<bool>(const protocol::Request&, const protocol::Hash&)> is_signed;
    std::function<bool(const protocol::PublicKey&)> is_honest;  // the key of an honest user
    GroupJudge* groups;                                         // null: the world has no shared accounts
    RivalJudge& rivals;
    RoundJudge& rounds;
    PaymentJudge& payments;
    Reports& reports;
    Journal& journal;
  };
  Judge(World world, SimRng rng);
  Judge(const Judge&) = delete;
  Judge& operator=(const Judge&) = delete;
  ~Judge();

  // Before the validators start.
  void start();
  [[nodiscard]] Witness& witness() { return witness_; }
  [[nodiscard]] const Chronicle& chronicle(std::size_t validator) const { return *chronicles_[validator]; }
  [[nodiscard]] bool has_accounts(protocol::ShardId shard) const { return occupied_[shard.value()]; }
  // Runs the schedule until all honest validators agree, or reports why not.
  void finish(const std::vector<protocol::Uid>& accounts);

 private:
  void executed(std::size_t validator, const protocol::Request& request, const protocol::Hash& hash);
  void account_for_all();
  void weigh();  // checks I4 repeatedly
  void ask_again(std::size_t validator, std::size_t most);
  [[nodiscard]] bool honest(std::size_t validator) const { return !world_.byzantine[validator]; }
  // A validator that has left may lag at the end.
  [[nodiscard]] bool compared(std::size_t validator) const {
    return honest(validator) && world_.committees.is_member(validator);
  }
  [[nodiscard]] bool all_quiet() const;
  bool await_quiet(Duration limit);
  [[nodiscard]] bool all_equal(const std::vector<protocol::Uid>& accounts) const;
  Task<void> catch_up(const std::vector<protocol::Uid>& accounts, std::size_t& at, std::size_t& left);
  Task<void> compare_answers(const std::vector<protocol::Uid>& accounts, std::size_t& at, std::size_t& left);
  void compare_logs();
  void find_accounts_behind(std::size_t validator);

  World world_;
  SimRng rng_;
  SimExecutor& process_;
  std::unique_ptr<net::Transport> transport_;
  client::QuorumDriver quorum_;
  std::vector<std::unique_ptr<net::RpcClient>> clients_;
  Witness witness_;
  std::vector<std::unique_ptr<Chronicle>> chronicles_;
  std::vector<Chronicle::Rebuilt> rebuilt_;
  std::unordered_map<RequestKey, protocol::Hash, RequestKeyHash> certified_;
  std::map<protocol::Uid, protocol::Hash> created_;
  std::map<protocol::Uid, protocol::Decision> decisions_;
  std::unordered_map<RequestKey, protocol::Request, RequestKeyHash> executed_;  // by honest validators
  std::bitset<protocol::shard_count> occupied_;
  Money money_;
  std::uint64_t weighed_ = 0;
  std::uint64_t asked_again_ = 0;
  std::uint64_t answers_due_ = 0;  // to repeated queries
  TaskScope scope_;
};

}  // namespace zef::sim
