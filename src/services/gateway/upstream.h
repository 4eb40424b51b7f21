// The gateway's connections to its balancers, shared fairly among HTTP clients.
//
// An HTTP connection has one request in flight, so a flow is the queries of one kind from one address. A balancer
// distinguishes clients only by connection. Light flows, heavy flows and pages therefore use one connection each: an
// overloaded balancer refuses the heavy one, and no payment waits behind a page. Queries that a balancer would queue in
// arrival order wait here instead, where addresses take turns.
//
// Thread rule: one executor.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <vector>

#include "net/fair_queue.h"
#include "net/rpc.h"
#include "protocol/messages.h"

namespace zef::gateway {

class Upstream {
 public:
  static constexpr std::size_t connections = 3;  // to each balancer, one per Lane
  struct Limits {
    std::size_t queries_max = 0;   // in flight; beyond it, the heaviest flows are refused
    Duration response_time_max{};  // for the wait in a queue, and again for each balancer
  };
  Upstream(Executor& executor, net::Transport& transport, const std::vector<net::Address>& balancers, Limits limits);

  // Returns the encoded response to a well-formed query from `peer`, which may be the gateway's own Overloaded.
  // Errors: those of net::RpcClient, from the last balancer tried.
  [[nodiscard]] Task<Result<Bytes>> ask(std::string peer, Bytes query);
  // The same for the gateway's own queries, which the caller bounds. They are never refused here for their number.
  [[nodiscard]] Task<Result<Bytes>> poll(Bytes query);
  [[nodiscard]] std::size_t in_flight() const { return shares_.held(); }  // of ask()

 private:
  enum Lane : std::uint8_t { light, heavy, pages };
  // Equal queries that wait for a slot together. The first to get one is sent for all.
  struct SharedCall {
    explicit SharedCall(Executor& executor) : done(executor) {}
    bool is_sent = false;
    Event done;
    Result<Bytes> response;
  };
  // Null if queries of this kind are sent singly.
  std::shared_ptr<SharedCall> share(std::size_t kind, const Bytes& query);
  // For a query that no balancer queues, after the refusal in `response`.
  Task<Result<Bytes>> call_again(net::FlowId flow, Lane lane, const Bytes& query, Result<Bytes> response);
  Task<Result<Bytes>> call_in_turn(net::FlowId flow, Lane lane, const Bytes& query);
  Task<Result<Bytes>> call(net::FlowId flow, Lane lane, const Bytes& query);

  Executor& executor_;
  Limits limits_;
  std::vector<std::array<std::unique_ptr<net::RpcClient>, connections>> balancers_;
  std::size_t preferred_ = 0;  // the balancer that responded last
  net::FairShares shares_;
  net::FairShares long_polls_;
  std::array<net::FairQueue, std::variant_size_v<protocol::Query>> queues_;  // by kind
  std::map<Bytes, std::shared_ptr<SharedCall>> unsent_;                      // by query
};

}  // namespace zef::gateway
