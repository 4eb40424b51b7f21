// The continuous survey behind the zef_network metrics. A controller probes all the time. A single process probes only
// after clients' queries, because probes wake the other validators: if it went on, none of them could rest. The healer
// probes after each survey, and contacts hosted validators only if they are likely to be awake (H5).
//
// Thread rule: the loop's thread. What it is given outlives it.
#pragma once

#include <functional>

#include "daemon/single_validator.h"
#include "inspection/healer_host.h"
#include "inspection/inner_balancer.h"

namespace zef::inspection {

class CommitteeWatch {
 public:
  // Sets `network` and the peers of `view`.
  CommitteeWatch(Executor& executor, store::ObjectStore& store, NetworkAccess& network, StatusView& view)
      : executor_(executor), store_(store), network_(network), view_(view) {}

  // What a controller's healer needs. It runs while `status` shows that the controller leads.
  struct ControllerParts {
    net::Loop& loop;
    Rng& rng;
    net::Transport& internal;
    const controller::Fleet& fleet;
    const controller::ControllerStatus& status;
    const HealingFlags& flags;
  };
  void watch_always(const ControllerParts& parts);
  void watch_for(daemon::SingleValidator& validator, HealerHost& healer, const protocol::PublicKey& key);
  // Call before the controller stops.
  Task<> save_healer();

  // That the key is retired, which its workers do not know unless someone has told them the new epoch.
  [[nodiscard]] std::vector<ledger::peer::WorkerFault> faults() const;

 private:
  Task<> probe_always();
  Task<> heal_while_leading(ControllerParts parts);
  Task<> heal_at_start(daemon::SingleValidator& validator, HealerHost& healer, protocol::PublicKey key);
  Task<> probe_while_used(daemon::SingleValidator& validator, HealerHost& healer);
  Task<> probe(client::SurveyEconomy economy, bool may_use_store);
  Task<> follow_store(Duration lasts);  // unless it was read so recently

  Executor& executor_;
  store::ObjectStore& store_;
  NetworkAccess& network_;
  StatusView& view_;
  std::optional<MonotonicTime> followed_;
  std::optional<migration::Reach> wanted_;  // of the controller's healer
  Event surveyed_{executor_};
  std::optional<InnerBalancer> inner_;
  std::optional<HealerHost> leading_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::inspection
