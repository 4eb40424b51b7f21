// `zef status`: how a validator is doing, and how the others of its network look from outside.
#pragma once

#include <memory>

#include "localnet/fleet_access.h"
#include "terminal/command.h"

namespace zef::cli {

void add_status_command(terminal::Program& program);

// Says within seconds that the store is not to be reached: most of what follows would try for longer.
[[nodiscard]] Result<std::unique_ptr<localnet::FleetAccess>> open_reachable(const localnet::FleetFlags& flags);

// Its workers, once: a table, or JSON.
[[nodiscard]] Task<Result<terminal::ExitCode>> show_fleet(localnet::FleetAccess& access, bool json);

}  // namespace zef::cli
