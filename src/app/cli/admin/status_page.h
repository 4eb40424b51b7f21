// What `zef status` tells, for terminals, programs and browsers.
#pragma once

#include <optional>
#include <string>

#include "cli/admin/fleet_view.h"
#include "client/survey.h"
#include "costs/process_register.h"

namespace zef::cli {

struct StatusView {
  std::string title;  // which validator
  FleetView fleet;
  std::vector<costs::ProcessInfo> processes;        // that seem alive, by the register in the store
  std::optional<client::NetworkStandings> network;  // nothing: nobody said where the others are
};

[[nodiscard]] codec::Json json_of(const StatusView& view);
[[nodiscard]] std::string text_of(const StatusView& view);
[[nodiscard]] std::string page_of(const StatusView& view, unsigned refresh_seconds);

}  // namespace zef::cli
