// A recipient with the real client code: it watches accounts with client::Arrivals and checks the receipts that it is
// handed. It restarts from its saved state, and may be offline while committees change.
//
// Thread rule: the simulation's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/user.h"

namespace zef::sim {

class Shop {
 public:
  Shop(User::World world, std::vector<protocol::Uid> accounts, SimRng rng);
  Shop(const Shop&) = delete;
  Shop& operator=(const Shop&) = delete;
  ~Shop();

  // With `restarts`, it crashes from time to time.
  void start(bool restarts);
  void stop();

 private:
  struct Process;
  Task<void> supervise();
  void start_process();
  Task<void> watch(Process& process);
  Task<void> check_receipts(Process& process);

  User::World world_;
  std::vector<protocol::Uid> accounts_;
  SimRng rng_;
  Site site_;
  SimExecutor& machine_;
  const protocol::Network rules_;  // with the epochs that it has heard of
  std::string saved_;
  std::unique_ptr<Process> process_;
  TaskScope supervisor_;
};

}  // namespace zef::sim
