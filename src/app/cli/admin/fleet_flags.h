// The flags that select a running validator: --dir and --validator, or its store and a certificate.
#pragma once

#include "inspection/status_reader.h"

namespace zef::cli {

void add_fleet_flags(CLI::App& app, inspection::FleetFlags& flags);
void add_inspection_flags(CLI::App& app, inspection::InspectionFlags& flags);

// Fills in what --dir supplies. Errors: invalid_input, not_found.
[[nodiscard]] Result<inspection::FleetFlags> with_local_paths(inspection::FleetFlags flags);
// Also checks --url.
[[nodiscard]] Result<void> complete_flags(inspection::InspectionFlags& flags);

}  // namespace zef::cli
