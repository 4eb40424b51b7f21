// What `zef status` shows, for terminals, programs and browsers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/quorum/survey.h"
#include "controller/controller.h"
#include "controller/fleet.h"
#include "costs/process_registry.h"
#include "health/diagnosis.h"
#include "inspection/proposal_status.h"
#include "metrics/exposition.h"
#include "migration/healer_status.h"

namespace zef::inspection {

struct StatusView {
  std::string title;                                 // which validator
  health::Observation seen{};                        // its workers are `members`, in the same order
  std::vector<controller::FleetMember> members{};    // by name
  std::vector<costs::ProcessInfo> processes{};       // that seem alive, by the registry in the store
  std::optional<client::CommitteeStatus> network{};  // empty if the committee is unknown
  std::optional<std::uint32_t> store_format{};
  protocol::Epoch epoch{};   // that of `network`
  std::string network_id{};  // with that epoch, as users need it to connect
  std::vector<ProposalStatus> proposals{};
  std::optional<migration::HealerStatus> healer{};
};

[[nodiscard]] codec::Json json_of(const StatusView& view);
[[nodiscard]] std::string text_of(const StatusView& view);
[[nodiscard]] std::string page_of(const StatusView& view, unsigned refresh_seconds);
// Adds the zef_network metrics. Most appear only after the first probe.
void describe_committee(metrics::Exposition& page, const StatusView& view, bool watched);
// The view on stdout. `failure`, which may be null, is why the command fails: it also goes to stderr.
void print_status(const StatusView& view, bool json, const health::Finding* failure);
// In place of the view, which needs the store.
void print_store_failure(const health::Finding& failure, bool json);

// The "placement" object of a controller's /status.json, from which the web UI draws the shard map.
// workers: the ids of the shards' owners. owners: for each shard, an index into `workers`, or null if it has no owner.
// moving: the shards that are being moved. wanted, because: the autoscaler's target number of workers, and its reason.
[[nodiscard]] codec::Json placement_json(const controller::Fleet& fleet, const controller::ControllerStatus& status);

}  // namespace zef::inspection
