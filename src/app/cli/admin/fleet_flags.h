// The flags that select a running validator: --dir and --validator, or its store and a certificate.
#pragma once

#include "inspection/status_reader.h"

namespace zef::cli {

void add_fleet_flags(CLI::App& app, inspection::FleetFlags& flags);
void add_known_conflicts_option(CLI::App& app, std::uint64_t& count);
void add_inspection_flags(CLI::App& app, inspection::InspectionFlags& flags);

// Fills in what --dir supplies. Errors: invalid_input, not_found.
[[nodiscard]] Result<inspection::FleetFlags> with_local_paths(inspection::FleetFlags flags);
// Also checks --url.
[[nodiscard]] Result<void> complete_flags(inspection::InspectionFlags& flags);

struct NamedStore {
  std::string name;  // "validator-0"; empty, like `spool`, outside a local network
  std::string url;
  std::filesystem::path spool;
};

// Returns the stores that --dir and --validator, or --store, refer to. If `validator` is empty, --dir means all of
// them.
[[nodiscard]] Result<std::vector<NamedStore>> named_stores(const std::filesystem::path& dir,
                                                           std::optional<std::uint64_t> validator,
                                                           const std::string& url);

}  // namespace zef::cli
