// The connections of a client that follows no procedure. Its frames are marked as hostile for the oracles.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "net/rpc.h"
#include "protocol/messages.h"
#include "sim/network.h"

namespace zef::sim {

class HostileClient {
 public:
  using Answers = std::map<std::size_t, protocol::Answer>;  // by validator

  // `validators`: of all epochs.
  HostileClient(SimExecutor& process, Network& network, const std::vector<net::Address>& validators);

  // Asks these validators concurrently, and returns the responses that arrive soon and decode.
  [[nodiscard]] Task<Answers> ask(protocol::Query query, std::vector<std::size_t> validators);
  // Does not wait for the response.
  void send(const protocol::Query& query, std::size_t validator);

 private:
  SimExecutor& process_;
  std::unique_ptr<net::Transport> transport_;
  std::vector<std::unique_ptr<net::RpcClient>> validators_;
};

}  // namespace zef::sim
