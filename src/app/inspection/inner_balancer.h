// How a controller's healer reaches its own workers: through a balancer inside the controller, which has no port. The
// public address would not do, because it may not be reachable from inside, or may still lead to a predecessor.
//
// Thread rule: the loop's thread. What it is given outlives it.
#pragma once

#include "balancer/balancer.h"
#include "controller/fleet.h"
#include "inspection/healer_host.h"
#include "net/memory_network.h"

namespace zef::inspection {

class InnerBalancer {
 public:
  InnerBalancer(net::Loop& loop, Rng& rng, store::ObjectStore& store, net::Transport& internal,
                const controller::Fleet& fleet);
  ~InnerBalancer();

  [[nodiscard]] OwnAccess access();

 private:
  class Bridge;
  Task<Result<Bytes>> call_worker(ledger::peer::PeerRequest request);

  net::Loop& loop_;
  net::Transport& internal_;
  const controller::Fleet& fleet_;
  net::MemoryNetwork memory_{loop_};
  std::unique_ptr<net::Transport> inside_ = memory_.transport();
  std::unique_ptr<Bridge> bridge_;
  balancer::Balancer balancer_;
  net::Address address_;
};

}  // namespace zef::inspection
