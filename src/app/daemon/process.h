// Start-up of a validator's server processes. Worker, balancer, controller and signer derive from Process, open the parts
// that they need, and add their own.
//
// Thread rule: the loop's thread.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "controller/driver.h"
#include "daemon/server_flags.h"
#include "daemon/server_pages.h"
#include "net/loop.h"
#include "net/system_rng.h"
#include "net/transport.h"
#include "store/server_store.h"
#include "terminal/stop_signals.h"

namespace zef::daemon {

// Members are destroyed in reverse order, after those of the derived type.
struct Process {
  net::Loop loop;
  net::SystemRng rng;
  terminal::ServerSignals stop{loop};
  std::unique_ptr<store::ServerStore> store;
  std::unique_ptr<net::Transport> internal;
  std::unique_ptr<ServerPages> pages;
  net::PublicTlsFiles certificate;  // the metrics report when it expires; empty: none

  // Sets `internal` and `certificate`.
  [[nodiscard]] Result<void> join_validator(const std::filesystem::path& tls, const std::string& name);
  // Sets `store`, and logs its outages from now on.
  [[nodiscard]] Result<void> open_store(const StoreFlags& flags);
  // Sets `pages`. Call it after open_store(). With `needs_store`, /readyz fails while the store is unavailable.
  [[nodiscard]] Result<void> open_metrics(const MetricsFlags& flags, std::string role, std::string name,
                                          bool needs_store);
};

// What starts and ends the workers: processes of this machine, or of a Kubernetes cluster; nullptr if neither is named.
[[nodiscard]] Result<std::unique_ptr<controller::Driver>> open_driver(net::Loop& loop,
                                                                      const std::filesystem::path& workers_file,
                                                                      const std::string& stateful_set);

// Mutual TLS with the other processes of a validator, by NAME.pem and NAME.key in the folder, which also has ca.pem.
[[nodiscard]] Result<std::unique_ptr<net::Transport>> open_internal(net::Loop& loop,
                                                                    const std::filesystem::path& folder,
                                                                    const std::string& name);

}  // namespace zef::daemon
