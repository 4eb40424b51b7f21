// A Byzantine owner who tries to get two requests certified for one sequence number with attempts. It signs rivals in many
// rounds, shows each attempt and release to some validators, carries old certificates, and moves its account into new
// epochs with standings of its choice. It signs no fast order, so its account never freezes.
//
// Thread rule: the simulation's thread.
#pragma once

#include "sim/round_archive.h"
#include "sim/workload.h"

namespace zef::sim {

class Equivocator {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const Committees& committees;
    const std::vector<net::Address>& validators;  // of all epochs
    const Workload& workload;
    Journal& journal;
  };
  // `account` is an unused genesis account.
  Equivocator(World world, RoundArchive::Accomplices accomplices, protocol::Uid account, const KeySeed& seed,
              SimRng rng);
  Equivocator(const Equivocator&) = delete;
  Equivocator& operator=(const Equivocator&) = delete;
  ~Equivocator() { process_.kill(); }

  void start() { scope_.spawn(live()); }
  void stop() { scope_.clear(); }

 private:
  Task<void> live();
  Task<void> change_epoch();
  [[nodiscard]] protocol::SubmitAttempt sign_rival();
  void move_on();
  [[nodiscard]] const protocol::Network& rules() const { return world_.committees.rules(); }

  World world_;
  SimRng rng_;
  crypto::SigningKey key_;
  SimExecutor& process_;
  HostileClient client_;
  RoundArchive archive_;
  protocol::Request position_;  // of its next request
  std::vector<protocol::Request> rivals_;
  protocol::Round round_;
  std::optional<protocol::Proof> certified_;  // at `position_`; it keeps attacking that number for a while
  std::vector<protocol::Proof> history_;
  TaskScope scope_;
};

}  // namespace zef::sim
