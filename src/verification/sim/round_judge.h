// The oracle for the rounds of instances (L3, E9): once the faults have stopped, an honest proposer needs no more rounds
// than lie between two of its own, whatever the others do. No instance is confirmed unless an owner has proposed it.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <set>

#include "sim/committees.h"

namespace zef::sim {

class RoundJudge {
 public:
  // Both outlive it.
  RoundJudge(const Committees& committees, Journal& journal) : committees_(committees), journal_(journal) {}

  void faults_stopped() { counts_ = true; }
  void executed(const protocol::Request& request);
  void sent(const Sent& sent);  // a frame between a client and a balancer
  // When an honest proposer last entered a new round. Other deadlines start from there.
  [[nodiscard]] MonotonicTime last_round() const { return last_round_; }

 private:
  struct Progress {
    protocol::Round highest;
    std::size_t rounds = 0;
  };

  void check_consent(const Sent& sent);

  const Committees& committees_;
  Journal& journal_;
  bool counts_ = false;
  MonotonicTime last_round_{};
  std::map<protocol::Uid, std::size_t> participants_;
  std::map<std::pair<protocol::Uid, protocol::PublicKey>, Progress> proposers_;
  std::set<std::pair<protocol::Uid, protocol::PublicKey>> delegates_;  // by instance
  std::set<protocol::Uid> consented_;
};

}  // namespace zef::sim
