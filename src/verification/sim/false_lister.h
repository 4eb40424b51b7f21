// A proxy that lies about a validator's changes, under that validator's signature, and forwards every other query.
//
// Thread rule: the simulation's thread.
#pragma once

#include "sim/validator.h"

namespace zef::sim {

class FalseLister {
 public:
  enum class Lie : std::uint8_t {
    invents,  // entries that no proof supports
    omits,    // all entries
    repeats,  // all entries in every pass, with counts that fall and rise
    drips,    // empty pages without end, slowly
  };
  // The validator has ValidatorOptions::behind_front. All outlive it.
  FalseLister(Schedule& schedule, Network& network, SimRng rng, const protocol::Network& rules,
              const Validator& validator, Lie lie);
  FalseLister(const FalseLister&) = delete;
  FalseLister& operator=(const FalseLister&) = delete;
  ~FalseLister() { process_.kill(); }

 private:
  Task<> serve(net::ConnectionId connection, std::uint64_t id, Bytes body);
  void falsify(protocol::ShardChanges& changes, const protocol::ShardCursor& cursor);

  SimRng rng_;
  const protocol::Network& rules_;
  const Validator& validator_;
  Lie lie_;
  SimExecutor& process_;
  std::unique_ptr<net::Transport> transport_;
  net::RpcClient inner_;
  net::RpcServer server_;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::sim
