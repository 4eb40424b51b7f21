// A binary port for a validator that has only an HTTP API, for clients that cannot use URLs. It passes queries and
// responses on unread, keeps nothing, and is trusted with nothing.
//
// Thread rule: one executor. The transport outlives it.
#pragma once

#include <map>

#include "net/fair_queue.h"
#include "net/rpc.h"

namespace zef::gateway {

class Relay {
 public:
  Relay(Executor& executor, net::Transport& transport, net::Address validator);

  // Errors: io (a busy port).
  [[nodiscard]] Result<net::Address> listen(const net::Address& address) { return server_.listen(address); }
  // Stops listening, and calls `done` when all queries have been answered.
  void drain(Callback done) { server_.drain(std::move(done)); }

  static constexpr Duration response_time_max = std::chrono::seconds(20);

 private:
  void pass_on(net::ConnectionId client, std::uint64_t request_id, ByteView query);

  std::map<net::ConnectionId, std::uint64_t> addresses_;  // of open connections
  net::FairShares shares_;
  net::FairQueue queue_;
  net::RpcServer server_;
  net::RpcClient validator_;
};

}  // namespace zef::gateway
