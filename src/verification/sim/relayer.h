// A client without any key, which never stops. It asks about accounts, takes every order, standing and proof from its own
// responses, and submits them wherever they may do harm. Obtaining an order of the newest epoch that way is a violation.
// It also overhears attempts and releases, which it races and replays, and has the votes of the Byzantine validators.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <vector>

#include "sim/committees.h"
#include "sim/round_archive.h"
#include "sim/workload.h"

namespace zef::sim {

class Relayer {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const Committees& committees;
    const std::vector<net::Address>& validators;  // of all epochs
    const std::vector<bool>& byzantine;
    const Workload& workload;
    Journal& journal;
  };
  // It prefers the `targets`, whose owners may sign rival orders.
  Relayer(World world, std::vector<protocol::Uid> targets, RoundArchive::Accomplices accomplices, SimRng rng);
  Relayer(const Relayer&) = delete;
  Relayer& operator=(const Relayer&) = delete;
  ~Relayer() { process_.kill(); }

  void start();
  void stop();
  // A frame between any client and a validator.
  void overhear(const Sent& sent);

 private:
  Task<void> live();
  Task<void> replay(protocol::Uid account, Duration delay);
  Task<void> attack(protocol::Uid account);
  Task<HostileClient::Answers> collect(protocol::Query query);
  void relay_standings(protocol::Epoch epoch, HostileClient::Answers answers);
  void even_votes(const protocol::Uid& account, const std::map<std::size_t, protocol::AccountState>& states);
  [[nodiscard]] const protocol::Network& rules() const { return world_.committees.rules(); }

  World world_;
  std::vector<protocol::Uid> targets_;
  SimRng rng_;
  bool waits_for_rival_;  // it keeps an order until another one has a vote
  SimExecutor& process_;
  HostileClient client_;
  RoundArchive archive_;
  bool is_active_ = false;
  std::map<protocol::Uid, std::map<protocol::Hash, protocol::RequestOrder>> orders_;
  TaskScope scope_;
};

}  // namespace zef::sim
