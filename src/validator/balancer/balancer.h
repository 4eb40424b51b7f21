// The load balancer: forwards each client query to the worker that serves its shard, and returns the response. Its only
// state is the cached shard map, so any number of balancers may run.
//
// Failovers, moves and restarts delay clients instead of failing them. Queries are idempotent (rules R5, C1), so the
// balancer retries for Options::hold_time_max, and holds at most Options::held_bytes_max of queries. Clients of an
// overloaded worker get Overloaded with a retry delay (admission.h). A refusal that no retry can change is returned at
// once (protocol/refusal_prefixes.h).
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "balancer/admission.h"
#include "balancer/route.h"
#include "base/latency_summary.h"
#include "ledger/map/directory.h"
#include "net/rpc.h"

namespace zef::balancer {

struct Options {
  net::Address address;
  std::optional<net::Address> tls_address{};  // beside it, where the transport has a certificate
  net::RpcServerOptions server{.limits = {.frame_bytes_max = 4U << 20, .queued_bytes_max = 64ULL << 20},
                               .connections_max = 4096,
                               .calls_per_connection_max = 16384,  // more than a worker gets: the rest is refused
                               .queued_bytes_pause = 256U << 10,   // a client that does not read asks no more
                               .idle_time_max = std::chrono::minutes(10),
                               .held_bytes_max = 128U << 20};
  ledger::Directory::Options directory;
  Duration answer_time_max = std::chrono::seconds(5);  // of one try
  Duration hold_time_max = std::chrono::seconds(15);   // of all tries of a query
  Duration silence_max = Admission::period;            // of a worker that has calls: then the map is looked at
  Duration retry_delay_min = std::chrono::milliseconds(20);
  Duration retry_delay_max = std::chrono::milliseconds(500);
  std::size_t pages_per_client_max = 4;   // of history, asked of workers at a time
  std::size_t pages_per_worker_max = 16;  // of one kind, from all clients
  AdmissionLimits admission{};
  std::size_t held_bytes_max = 256U << 20;  // queries in flight; beyond, clients get Overloaded
  std::size_t retried_max = 4096;           // queries that wait for a worker; beyond, the heaviest clients are refused
  // While it drains, a connection is closed once it has been quiet for so long: its client is between two payments.
  Duration drain_quiet = std::chrono::milliseconds(250);
  Duration drain_reads_for = std::chrono::seconds(2);  // then nothing more is read from any connection
  // For a balancer in the process of its only worker. If set, the shard map is never read (see route_all_to), and this
  // is called before each try of a query; a refusal that it returns is the response.
  std::function<std::optional<protocol::Refusal>()> local{};
};

class Balancer {
 public:
  // All must outlive the balancer.
  Balancer(Executor& executor, Rng& rng, store::ObjectStore& store, net::Transport& transport, Options options);
  ~Balancer();

  // Listens and begins to read the map. Errors: io (a busy port).
  Result<net::Address> start();
  // Where it listens with TLS; after start().
  [[nodiscard]] const std::optional<net::Address>& tls_address() const;
  // Stops listening, serves each connection until it is quiet, answers all that it has read, then calls `done`. That
  // takes at most drain_time_max(), unless a client does not read.
  void drain(Callback done);
  [[nodiscard]] Duration drain_time_max() const;
  // With Options::local: makes this worker the owner of every shard. If `head` is empty, queries are held.
  void route_all_to(std::optional<ledger::WorkerHead> head);

  struct Metrics {
    std::uint64_t queries = 0, refused = 0, retried = 0, given_up = 0;
    std::uint64_t bytes_sent = 0;  // to clients
    LatencySummary latency;        // from a query to its answer, of those that a worker answered at the first try
    std::size_t connections = 0, outstanding = 0, held_bytes = 0;  // now
  };
  [[nodiscard]] Metrics metrics() const;

  // From now on service logs give requests their id (protocol/log_facts.h).
  void know_network(const protocol::NetworkId& network);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace zef::balancer
