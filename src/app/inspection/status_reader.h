// Gathers a validator's status: once or repeatedly for a command, and continuously for a controller's pages.
//
// Thread rule: the loop's thread. What they are given outlives them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "inspection/committee_watch.h"
#include "inspection/fleet_access.h"
#include "ledger/map/shard_map.h"

namespace zef::inspection {

// The flags that `zef status` and `zef doctor` share.
struct InspectionFlags : FleetFlags {
  std::filesystem::path genesis;
  std::filesystem::path network;
  std::string url;
  std::string anchor;
  bool accept_rollback_risk = false;
  std::uint64_t known_conflicts = 0;
  bool json = false;
};

// Fails within seconds if the store is unreachable or belongs to no validator: later requests would retry for longer.
[[nodiscard]] Result<std::unique_ptr<FleetAccess>> open_reachable(const FleetFlags& flags,
                                                                  FleetAccess::Tls tls = FleetAccess::Tls::required);

class StatusReader {
 public:
  enum class Depth {
    quick,   // for frequent polling: recent work counts as a test, and peers get 2 s
    once,    // every worker writes and signs now
    doctor,  // also wakes a resting process, and has the leading controller renew its lease
  };
  // `network` may be null.
  StatusReader(FleetAccess& access, NetworkAccess* network, const InspectionFlags& flags);

  // Takes at least a second, over which rates are measured. Errors: those of the store, refused (another network's store),
  // invalid_input (there are workers, but no --tls).
  Task<Result<StatusView>> read(Depth depth);

 private:
  Task<Result<void>> read_processes(StatusView& view);
  Task<bool> any_worker_reports();
  Task<> find_single_process(const std::vector<std::string>& addresses, Mark mark, StatusView& view);
  Task<> read_peers(Depth depth, StatusView& view);
  Task<Result<void>> read_workers(Depth depth, StatusView& view);
  Task<Result<void>> read_lease(Depth depth, StatusView& view);
  Task<Result<void>> find_woken_process(StatusView& view);
  Task<Result<void>> read_lost_votes(StatusView& view);
  Task<Result<void>> read_rollback_risk(StatusView& view);
  Task<std::optional<health::Finding>> find_anchor_fault();
  Task<> read_bucket_rules(StatusView& view);

  FleetAccess& access_;
  store::ObjectStore& store_;
  ledger::MapReader map_;
  MonotonicTime map_due_{};
  NetworkAccess* network_;
  std::string url_;  // of a single process; empty: the one that it registered, if any
  std::string anchor_url_;
  Result<std::unique_ptr<store::ServerStore>> anchor_ = nullptr;  // null without a URL
  MonotonicTime anchor_due_{};
  bool accepts_rollback_risk_;
  std::uint64_t known_conflicts_;
  std::string store_mark_;
  std::optional<WorkerProbe> workers_;
  std::optional<std::string> leak_;                            // asked once
  std::optional<std::vector<std::string>> destructive_rules_;  // likewise, unless that fails
};

// What a controller shows at / and /status.json, and the survey behind its zef_network metrics. Only its healer
// writes to the store.
class ControllerView {
 public:
  struct Parts {
    net::Loop& loop;
    store::ObjectStore& store;
    net::Transport& internal;
    const controller::Fleet& fleet;
    const controller::ControllerStatus& status;
    NetworkAccess* network;  // may be null
    std::uint64_t known_conflicts;
    Rng& rng;
    const HealingFlags& healing;
  };
  explicit ControllerView(const Parts& parts);
  [[nodiscard]] const StatusView& view() const { return view_; }
  [[nodiscard]] std::vector<ledger::peer::WorkerFault> faults() const {
    return committee_ ? committee_->faults() : std::vector<ledger::peer::WorkerFault>();
  }
  // Call before the controller stops.
  Task<> stop() {
    if (committee_) co_await committee_->save_healer();
  }

 private:
  Task<> watch_workers();

  Parts parts_;
  WorkerProbe workers_;
  StatusView view_{.title = "Validator", .seen = {.shards = protocol::shard_count, .orphans = protocol::shard_count}};
  std::optional<CommitteeWatch> committee_;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::inspection
