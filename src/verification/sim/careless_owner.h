// An honest owner who has an accident before each change of the committee: a signed request that all validators refuse,
// copies of the key that abandon rival attempts or split fast votes, or a lock that is abandoned with some of its votes. The
// wallet is lost afterwards. In the next epoch, a restored wallet with the real account driver must be able to pay. In the
// last epoch, where no sweep helps, it abandons rivals, or a lock into a swap that the other party has aborted.
//
// Thread rule: the simulation's thread.
#pragma once

#include <optional>
#include <vector>

#include "sim/committees.h"
#include "sim/round_archive.h"
#include "sim/user.h"

namespace zef::sim {

class CarelessOwner {
 public:
  // The committees outlive it. `validators`: of all epochs.
  CarelessOwner(User::World world, const Committees& committees, const std::vector<net::Address>& validators,
                std::uint64_t account, const KeySeed& seed, RoundArchive::Accomplices accomplices, SimRng rng);
  CarelessOwner(const CarelessOwner&) = delete;
  CarelessOwner& operator=(const CarelessOwner&) = delete;
  ~CarelessOwner();

  void start() { scope_.spawn(live()); }
  [[nodiscard]] bool idle() const { return idle_; }
  // It has paid since every accident that a sweep has passed.
  [[nodiscard]] bool recovered() const { return !accident_ || *accident_ >= world_.workload.swept; }

 private:
  Task<void> live();
  Task<void> have_accident(protocol::Request request);
  Task<void> abandon_rivals(protocol::Request request);
  Task<void> abandon_attempt(protocol::Request request, protocol::Round round, std::optional<protocol::Proof> start);
  Task<void> split_votes(protocol::Request request, std::uint64_t copies);
  Task<void> abandon_lock(protocol::Epoch epoch, bool aborted);
  Task<bool> abort_as(client::ChainState other, protocol::Uid instance, protocol::Proof start);
  Task<void> send(protocol::Request request, std::vector<std::size_t> validators, std::optional<protocol::Proof> start);
  // False: it is excused in the last epoch.
  Task<bool> pay();
  [[nodiscard]] protocol::Transfer payment(std::uint64_t amount);
  [[nodiscard]] std::unique_ptr<client::AccountDriver> restore_wallet();

  User::World world_;
  const Committees& committees_;
  protocol::Uid uid_;
  KeySeed seed_;
  const protocol::Network rules_;  // with the epochs that it has heard of
  ClientProcess process_;
  HostileClient lost_wallet_;
  RoundArchive archive_;
  std::optional<protocol::Epoch> accident_;
  bool idle_ = false;
  TaskScope scope_;
};

}  // namespace zef::sim
