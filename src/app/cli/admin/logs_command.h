// `zef logs`: the service logs of all processes of a validator, or of a whole local network.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_logs_command(terminal::Program& program);

}  // namespace zef::cli
