// Runs a validator's healer (migration/healer.h) inside a controller or `zef validator`, and gives it its duties.
//
// Thread rule: the loop's thread. What it is given outlives it.
#pragma once

#include <CLI/CLI.hpp>

#include "inspection/status_probes.h"
#include "migration/healer_status.h"
#include "migration/lag.h"
#include "migration/own_worker.h"

namespace zef::inspection {

struct HealingFlags {
  std::vector<std::string> history_from;
  std::string gateway_url;
  bool off = false;
  void add_to(CLI::App& app);
};

// How a healer reaches its own validator without the public address.
struct OwnAccess {
  net::Transport& transport;
  net::Address balancer;
  migration::WorkerCall call_worker;
  std::function<bool()> rests{};  // whether a query would wake the validator; empty if it never rests
};

class HealerHost {
 public:
  struct Parts {
    net::Loop& loop;
    Rng& rng;
    store::ObjectStore& store;
    NetworkAccess& network;
    const HealingFlags& flags;
    OwnAccess own;
    std::function<void()> on_store_used{};
    std::string http_listener{};  // the URL at which this process serves the HTTP API, if it does
  };
  explicit HealerHost(Parts parts);
  ~HealerHost();

  // Starts the healer, unless it runs, and has it probe. It starts only once the store has today's format and a key.
  Task<> probe_soon(migration::Reach reach);
  [[nodiscard]] bool is_off() const { return parts_.flags.off; }
  [[nodiscard]] bool is_running() const { return running_ != nullptr; }
  // Saves what a running healer has not saved yet.
  Task<> save();
  // Ends its passes and duties for good. It can still save.
  void stop();
  // Null unless the healer runs.
  [[nodiscard]] const migration::HealerStatus* status() const;

 private:
  struct Running;
  Task<Result<void>> start();

  Parts parts_;
  std::unique_ptr<Running> running_;
  MonotonicTime next_start_ = MonotonicTime::min();
};

// Sets view.healer and view.seen.lag. `status` may be null.
void show_healer(const migration::HealerStatus* status, WallTime now, StatusView& view);
// Adds the zef_healer metrics. Most appear only while the view has a healer.
void describe_healer(metrics::Exposition& page, const StatusView& view);

}  // namespace zef::inspection
