// The monitoring endpoints of a validator's server processes.
//
//   /metrics   metrics in Prometheus' text format (docs/operate/monitoring.md)
//   /healthz   200 as long as its event loop turns
//   /readyz    200 if it serves or rests, else 503 and one line for each fault that stops votes. Its headers list all faults
//   /          of a controller: the validator's status as HTML; /status.json: as JSON
//
// The port opens before the process serves, so that a worker passes /healthz while it replays a long WAL.
//
// A worker's health is what its last store write and its last signature showed. A request for /readyz or /metrics starts
// a test of both when one is due, and later requests see the result. A process that is not monitored pays for no test.
//
// Thread rule: the loop's thread. Lives as long as what it describes.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/task.h"
#include "ledger/peer_messages.h"
#include "metrics/exposition.h"
#include "net/certificates.h"
#include "net/http_server.h"
#include "store/server_store.h"
#include "terminal/command.h"

namespace zef::daemon {

// Headers of /readyz, from which `zef status` learns the state of a `zef validator`.
inline constexpr const char* fault_header = "Zef-Fault";  // "cause: detail", once for each fault
inline constexpr const char* clock_header = "Zef-Clock";  // Unix time in milliseconds

struct MetricsFlags {
  std::string listen = "127.0.0.1:0";
  std::uint64_t health_every_s = 30;
  void add_to(CLI::App& app);
  void add_health_to(CLI::App& app);  // of a process that calls ServerPages::watch()
};

// The server behind --metrics; nullptr if `listen` is "off". Errors: invalid_input, io (a busy port).
[[nodiscard]] Result<std::unique_ptr<net::HttpServer>> listen_for_metrics(
    net::Loop& loop, const std::string& listen, std::function<net::Page(std::string_view path)> pages);
// A response in Prometheus' text format.
[[nodiscard]] net::Page metrics_response(const metrics::Exposition& metrics);

struct ProcessState {
  bool serving = false;
  bool ready = false;
  std::optional<WallTime> certificate_end;   // empty if there is none; WallTime() if its files are unusable
  std::optional<WallTime> credentials_end;   // empty if the store's credentials do not expire
  std::optional<bool> rollback_unprotected;  // empty if the process does not vote
};
// Adds the metrics that worker, balancer and controller have in common.
void describe_process(metrics::Exposition& page, const ProcessState& state);
// Adds zef_fault: one series for each known cause, and for any other cause in `faults`.
void describe_faults(metrics::Exposition& page, const std::vector<ledger::peer::WorkerFault>& faults);

class ServerPages {
 public:
  struct Parts {
    net::Loop& loop;
    store::ServerStore& store;
    std::string role;                               // "worker", "balancer", "controller"
    std::string name;                               // "w0"; of the others, what the operator calls them
    std::vector<net::PublicTlsFiles> certificates;  // entries without a file are ignored
    bool needs_store = false;                       // /readyz fails while the store is unavailable
  };
  explicit ServerPages(Parts parts) : parts_(std::move(parts)) {}

  // Errors: invalid_input, io (a busy port).
  [[nodiscard]] Result<void> open(const MetricsFlags& flags);
  // Marks the process as serving. `describe` adds its metrics, `look` renders /, and `report` /status.json.
  void serving(std::function<void(metrics::Exposition&)> describe, std::function<std::string()> look = {},
               std::function<codec::Json()> report = {});
  void draining() { state_ = "is draining"; }

  struct HealthSource {
    std::function<std::vector<ledger::peer::WorkerFault>()> known;  // without I/O
    // Tests the store and the key, unless they have worked within `fresh_for`. Ends in bounded time.
    std::function<Task<ledger::peer::WorkerHealth>(Duration fresh_for)> check;
  };
  // From now on /readyz and the metrics report the source's faults. An empty source ends this and drops a test in flight.
  void watch(HealthSource source);
  // Faults that only the survey of the committee finds. An empty function ends this.
  void watch_committee(std::function<std::vector<ledger::peer::WorkerFault>()> known) { committee_ = std::move(known); }
  // Added to every response of /readyz.
  void identify(std::string header, std::string value) { identity_.emplace_back(std::move(header), std::move(value)); }
  // At rest a process is ready, and is tested only if a fault is known.
  void resting(bool resting) { resting_ = resting; }
  void rollback_unprotected(bool unprotected) { rollback_unprotected_ = unprotected; }

  [[nodiscard]] net::Page page(std::string_view path);
  // "127.0.0.1:40001"; empty: nowhere.
  [[nodiscard]] std::string address() const { return server_ ? net::to_string(server_->address()) : std::string(); }

 private:
  [[nodiscard]] metrics::Exposition metrics() const;
  // The process's one list of faults, from which readiness, its headers and zef_fault follow.
  [[nodiscard]] std::vector<ledger::peer::WorkerFault> faults() const;
  [[nodiscard]] net::Page readiness() const;
  [[nodiscard]] std::string why_unready() const;  // lines; empty: it is ready
  void check_if_due();
  Task<> check();

  Parts parts_;
  std::string state_ = "is starting";  // empty: serves
  std::function<void(metrics::Exposition&)> describe_;
  std::function<std::string()> render_status_;
  std::function<codec::Json()> status_json_;
  HealthSource health_;
  std::function<std::vector<ledger::peer::WorkerFault>()> committee_;
  std::vector<std::pair<std::string, std::string>> identity_;
  bool resting_ = false;
  std::optional<bool> rollback_unprotected_;
  Duration check_every_{};                // zero: never
  std::optional<MonotonicTime> checked_;  // when the last test ended
  std::unique_ptr<net::HttpServer> server_;
  TaskScope checks_;  // last: its task uses everything above
};

}  // namespace zef::daemon
