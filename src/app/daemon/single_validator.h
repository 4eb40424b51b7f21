// Gateway, balancer and worker of a validator in one process (docs/operate/scaling.md#scale-to-zero). Gateway and balancer live
// as long as the process; the worker exists only while clients need it (worker/on_demand.h). They are connected in
// memory, so the worker has no port.
//
// Everything else that uses the store runs only beside the worker: the usage registry, log shipping and the watch on
// the store's health. The balancer is given the worker's address, and never reads the map.
//
// Thread rule: the loop's thread. What it is given outlives it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "balancer/balancer.h"
#include "costs/cost_meter.h"
#include "daemon/process.h"
#include "daemon/server_logs.h"
#include "gateway/gateway.h"
#include "net/memory_network.h"
#include "signer/remote_signer.h"
#include "worker/on_demand.h"

namespace zef::daemon {

class SingleValidator {
 public:
  struct Parts {
    ServerProcess& process;  // with its store and its pages
    ServerLogs& logs;
    net::Transport& outside;  // for the binary ports
    const protocol::Genesis& genesis;
    const crypto::Signer& key;
  };
  struct Options {
    worker::OnDemand::Options on_demand;  // but for the worker's name and addresses
    balancer::Options balancer;           // an empty host: no plain binary port
    gateway::Options gateway;             // but for the balancers
    costs::CostMeter::Options costs;      // but for `measures`
  };
  struct Addresses {
    std::optional<net::Address> binary, binary_tls;
    net::Address http;
  };
  struct Metrics {
    bool awake = false, backing_off = false;
    worker::OnDemand::Metrics on_demand;
  };
  // Since the process started, without the probes of monitoring.
  struct Activity {
    std::uint64_t queries = 0, votes = 0;
    friend bool operator==(const Activity&, const Activity&) = default;
  };

  SingleValidator(Parts parts, Options options);
  ~SingleValidator();

  // Queries that arrive from now on wait for start(). Errors: io (a busy port).
  [[nodiscard]] Result<Addresses> listen();
  // Checks and probes the store. It takes no shard.
  [[nodiscard]] Task<Result<void>> start();
  // Rests for good, and closes the ports. The caller ends the process after stop_time_max.
  static constexpr std::chrono::seconds stop_time_max{8};  // platforms allow 10 s
  [[nodiscard]] Task<Result<void>> stop();                 // errors: corrupt (a repair is unfinished)
  [[nodiscard]] bool is_repairing() const { return on_demand_.is_repairing(); }

  // For the healer. Queries to the balancer and calls of the worker both wake the validator.
  [[nodiscard]] net::Transport& inner_transport() const { return *transport_; }
  [[nodiscard]] const net::Address& inner_address() const { return options_.gateway.balancers.front(); }
  [[nodiscard]] Task<Result<Bytes>> call_worker(ledger::peer::PeerRequest request);
  // The task runs after each activation, before the store is left alone. Empty: none.
  void before_rest(std::function<Task<>()> task) { before_rest_ = std::move(task); }

  [[nodiscard]] Metrics metrics() const;
  [[nodiscard]] Activity activity() const;
  [[nodiscard]] std::vector<ledger::peer::WorkerFault> faults() const;
  // At rest, ends the watch on the store that any request starts. Otherwise it does nothing.
  void go_quiet();
  [[nodiscard]] Duration idle_time() const { return options_.on_demand.idle_time; }
  [[nodiscard]] Task<> until_awake() { co_await woken_.wait(); }
  [[nodiscard]] const worker::Worker* worker() const { return on_demand_.worker(); }  // nullptr unless awake
  [[nodiscard]] ledger::WorkerId worker_id() const { return on_demand_.worker_id(); }
  // Measuring reads the store, so it begins after the first call and pauses at rest. A result lasts for an hour of rest.
  [[nodiscard]] std::optional<costs::Rates> cost_rates();
  [[nodiscard]] const balancer::Balancer& balancer() const { return balancer_; }
  [[nodiscard]] gateway::Gateway& gateway() { return *gateway_; }

 private:
  worker::OnDemand::Options on_demand_options();
  balancer::Options balancer_options();
  void add_health_routes();
  [[nodiscard]] bool backing_off() const { return on_demand_.retry_after() > Duration::zero(); }
  [[nodiscard]] bool lost() const;  // it backs off because of another process
  [[nodiscard]] std::string_view state() const;
  [[nodiscard]] std::string public_cause() const;

  std::optional<protocol::Refusal> on_query();
  Task<> enter();
  void route_to(const worker::Worker* worker);
  void on_awake();
  void on_gone();

  Task<> watch_signer();

  Task<> after_stop();
  Task<> keep_records();
  [[nodiscard]] ServerWork work() const;
  void watch_store();

  Parts parts_;
  Options options_;
  net::MemoryNetwork memory_{parts_.process.loop};
  std::unique_ptr<net::Transport> transport_ = memory_.transport(parts_.outside);
  worker::OnDemand on_demand_;
  balancer::Balancer balancer_;
  std::unique_ptr<gateway::Gateway> gateway_;

  std::optional<ledger::WorkerId> routed_to_;
  const signer::RemoteSigner* signer_ = dynamic_cast<const signer::RemoteSigner*>(&parts_.key);  // nullptr: none
  std::string signer_error_;
  bool was_damaged_ = false;     // when the last worker ended
  std::uint64_t conflicts_ = 0;  // likewise
  bool started_ = false;
  bool entering_ = false;       // a query waits for the worker, and the balancer holds all others
  bool refused_ = false;        // the outcome of the last enter()
  bool watching_store_ = true;  // as ServerProcess::open_store() leaves it

  const worker::Worker* active_worker_ = nullptr;  // from its wake until it is destroyed
  ServerWork earlier_work_;                        // of the workers before it
  Activity earlier_activity_;                      // likewise
  costs::Usage recorded_;                          // by the registry entries of earlier wakes
  std::uint64_t recorded_wakes_ = 0;
  std::function<Task<>()> before_rest_;
  bool recording_ = false;
  bool costs_wanted_ = false;
  std::optional<costs::CostMeter> meter_;  // while awake
  std::optional<costs::Rates> last_rates_;
  Event changed_{parts_.process.loop};  // set and reset at once
  Event woken_{parts_.process.loop};    // set while awake
  TaskScope while_awake_;
  TaskScope scope_;  // last: its tasks use everything above
};

// Adds the metrics that only `zef validator` has.
void describe_single(metrics::Exposition& page, const SingleValidator::Metrics& now);

}  // namespace zef::daemon
