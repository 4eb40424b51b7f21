// What `zef status` shows, for terminals, programs and browsers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/survey.h"
#include "controller/fleet.h"
#include "costs/process_registry.h"
#include "health/diagnosis.h"

namespace zef::inspection {

struct StatusView {
  std::string title;                                 // which validator
  health::Observation seen{};                        // its workers are `members`, in the same order
  std::vector<controller::FleetMember> members{};    // by name
  std::vector<costs::ProcessInfo> processes{};       // that seem alive, by the registry in the store
  std::optional<client::CommitteeStatus> network{};  // nothing: the committee is unknown
  std::optional<std::uint32_t> store_format{};
};

[[nodiscard]] codec::Json json_of(const StatusView& view);
[[nodiscard]] std::string text_of(const StatusView& view);
[[nodiscard]] std::string page_of(const StatusView& view, unsigned refresh_seconds);
// The view on stdout. `failure`, which may be null, is why the command fails: it also goes to stderr.
void print_status(const StatusView& view, bool json, const health::Finding* failure);

}  // namespace zef::inspection
