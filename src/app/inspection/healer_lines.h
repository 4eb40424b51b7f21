// What `zef status` and a controller's pages show of the healer: lag, a join or sweep with its time left, what a consent
// waits for, and whether an outgoing validator may stop. Pure.
#pragma once

#include <string>
#include <vector>

#include "codec/json.h"
#include "migration/healer_status.h"

namespace zef::inspection {

// They may quote other validators, and must be escaped.
[[nodiscard]] std::vector<std::string> lines_of(const migration::HealerStatus& healer);
// Members for the top level of the status. They are null without a healer.
[[nodiscard]] codec::Json healer_json(const std::optional<migration::HealerStatus>& healer);

}  // namespace zef::inspection
