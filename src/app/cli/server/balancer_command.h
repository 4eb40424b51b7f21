// `zef balancer`: the public front of a validator, as a process (server_flags.h).
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_balancer_command(terminal::Program& program);

}  // namespace zef::cli
