// Start-up of a validator's server processes. Worker, balancer, controller and signer derive from Process, open the parts
// that they need, and add their own.
//
// Thread rule: the loop's thread.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controller/driver.h"
#include "costs/process_registry.h"
#include "daemon/anchor_setup.h"
#include "daemon/server_flags.h"
#include "daemon/server_pages.h"
#include "daemon/store_guard.h"
#include "net/loop.h"
#include "net/system_rng.h"
#include "net/transport.h"
#include "store/server_store.h"
#include "terminal/stop_signals.h"

namespace zef::daemon {

// The flags that worker, balancer, controller and signer share.
struct ProcessFlags {
  StoreFlags store;
  StoreGuard guard;
  LogFlags log;
  MetricsFlags metrics;
  void add_to(CLI::App& app);
};

// The buckets into which the process publishes. Must outlive them.
class PublicBuckets {
 public:
  [[nodiscard]] std::shared_ptr<store::ServerStore> add(std::unique_ptr<store::ServerStore> bucket);
  // "" if no open bucket is known to fail.
  [[nodiscard]] std::string known_outage() const;
  // The billed requests so far, also of buckets that are closed.
  [[nodiscard]] costs::Usage usage() const;

 private:
  std::vector<std::weak_ptr<store::ServerStore>> open_;
  costs::Usage of_closed_;
};

// Members are destroyed in reverse order, after those of the derived type.
struct ServerProcess {
  PublicBuckets public_buckets;
  net::Loop loop;
  net::SystemRng rng;
  terminal::ServerSignals stop{loop};
  std::unique_ptr<store::ServerStore> store;
  std::unique_ptr<net::Transport> internal;
  std::unique_ptr<ServerPages> pages;
  std::vector<net::PublicTlsFiles> certificates;  // the metrics report the first expiry

  // Sets `internal`, and adds to `certificates`.
  [[nodiscard]] Result<void> join_validator(const std::filesystem::path& tls, const std::string& name);
  // Sets `store`, and logs its outages from now on.
  [[nodiscard]] Result<void> open_store(const StoreFlags& flags, const std::string& anchor = "");
  // Sets `pages`. Call it after open_store(). With `needs_store`, /readyz fails while the store is unavailable.
  [[nodiscard]] Result<void> open_metrics(const MetricsFlags& flags, std::string role, std::string name,
                                          bool needs_store);
};

// What only the role itself knows of what it has done so far.
struct ServerWork {
  std::uint64_t operations = 0;      // requests of accounts executed
  std::uint64_t fees = 0;            // earned with them
  std::uint64_t bytes_sent = 0;      // to clients
  std::uint64_t stored_bytes = 0;    // books and tables at this moment, which are billed to this process
  std::uint64_t kms_signatures = 0;  // ledger::billed_signatures()
  std::uint64_t cold_hits = 0, cold_misses = 0;
};

// Lists a process, with its resource usage, in the registry in the store (costs/process_registry.h). Construct it once
// the process serves, and await end() after all other work.
class ServerRole {
 public:
  // With `earlier`, the entry is that of one wake of `zef validator`, and leaves out what earlier entries have recorded.
  ServerRole(ServerProcess& process, std::string role, std::string name, std::function<ServerWork()> work = {},
             std::optional<costs::Usage> earlier = std::nullopt);
  // The `earlier` of the next wake.
  [[nodiscard]] const costs::Usage& recorded() const { return recorded_; }
  [[nodiscard]] Task<void> end() { return record_.end(); }

 private:
  [[nodiscard]] costs::Usage usage();  // so far, without the running time

  ServerProcess& process_;
  std::function<ServerWork()> work_;
  costs::Usage earlier_, recorded_;
  MonotonicTime sampled_;  // at the books
  double kept_mb_s_ = 0;   // up to then
  costs::ProcessRecord record_;
};

// What starts and ends the workers: processes of this machine, or of a Kubernetes cluster; nullptr if neither is named.
[[nodiscard]] Result<std::unique_ptr<controller::Driver>> open_driver(net::Loop& loop,
                                                                      const std::filesystem::path& workers_file,
                                                                      const std::string& stateful_set);

// Mutual TLS with the other processes of a validator, by NAME.pem and NAME.key in the directory, which also has ca.pem.
[[nodiscard]] Result<std::unique_ptr<net::Transport>> open_internal(net::Loop& loop,
                                                                    const std::filesystem::path& directory,
                                                                    const std::string& name);

}  // namespace zef::daemon
