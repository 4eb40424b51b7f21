// `zef net up`: a whole network on this machine, in the foreground; `zef net wait`: until one serves.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_net_commands(terminal::Program& program);

}  // namespace zef::cli
