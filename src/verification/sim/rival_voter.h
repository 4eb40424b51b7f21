// An owner of many accounts who never stops asking one validator for votes on rival requests, at current and past
// sequence numbers. It reaches every worker directly, so zombies are asked too.
//
// Thread rule: the simulation's thread. All arguments outlive it.
#pragma once

#include "net/rpc.h"
#include "sim/genesis.h"
#include "sim/validator.h"

namespace zef::sim {

class RivalVoter {
 public:
  // Leaves the last `spare` accounts alone at first.
  RivalVoter(SimExecutor& process, Network& network, SimRng rng, const SimGenesis& genesis, Validator& validator,
             Journal& journal, std::size_t spare = 0);

  // Counts a vote of this worker that a revert has erased, for each spare account that it serves. Asks for rivals from now on.
  void add_erased_votes(const worker::Worker& worker);
  // Sends a new rival for every sequence number of every account.
  void ask_everywhere();
  // Reports two votes for one sequence number.
  void judge();

 private:
  struct Account {
    crypto::SigningKey key;
    std::vector<protocol::Proof> chain{};          // certified by the other validators
    std::map<std::size_t, std::uint64_t> votes{};  // by sequence number
  };
  Task<> run();
  void ask(std::size_t account, std::size_t number);
  void certify(Account& account, const protocol::Request& request);
  Task<> send(ledger::WorkerId worker, net::Address address, std::size_t index, protocol::Request request);

  SimExecutor& process_;
  std::unique_ptr<net::Transport> transport_;
  SimRng rng_;
  const SimGenesis& genesis_;
  protocol::NetworkId network_;
  Validator& validator_;
  Journal& journal_;
  std::vector<Account> accounts_;
  std::size_t spare_;
  std::map<ledger::WorkerId, std::unique_ptr<net::RpcClient>> clients_;
  std::uint64_t orders_ = 0;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::sim
