// The HTTP and JSON API in front of one validator's balancers. It is stateless, so any number of gateways may run.
// Clients need not trust it, because the responses that matter are signed.
//
// Thread rule: the loop's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/latency_summary.h"
#include "base/task.h"
#include "gateway/operator_view.h"
#include "gateway/page.h"
#include "net/loop.h"
#include "net/transport.h"
#include "rest/router.h"

namespace zef::gateway {

struct Options {
  net::Address address;
  net::ListenerOptions listener{};
  std::vector<net::Address> balancers;  // of the validator; the gateway fails over between them
  std::string version;                  // of the program
  PageOptions page;
  OperatorOptions operator_view{};
  Duration answer_time_max = std::chrono::seconds(20);  // a balancer holds a query for 15 s during a failover
  std::size_t connections_max = 16'384;
  std::size_t queries_max = 4096;  // in flight; beyond, the heaviest clients get 503
  std::size_t events_max = 5000;   // streams of events
  Duration events_period = std::chrono::seconds(1);
};

class Gateway {
 public:
  // All must outlive it.
  Gateway(net::Loop& loop, net::Transport& transport, Options options);
  ~Gateway();

  // Errors: io (a busy port).
  [[nodiscard]] Result<net::Address> start();
  [[nodiscard]] rest::Router& router();
  // After start(): stops listening, and returns when no query is in flight, or after `time_max`.
  [[nodiscard]] Task<> drain(Duration time_max);

  struct Metrics {
    std::uint64_t unanswered = 0;  // requests that no balancer answered
    LatencySummary latency;
    std::size_t under_way = 0, event_streams = 0;  // now
  };
  [[nodiscard]] Metrics metrics() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace zef::gateway
