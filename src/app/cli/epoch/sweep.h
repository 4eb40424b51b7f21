// `zef epoch sweep` and `zef epoch status`: moving accounts into the newest epoch, and counting those that are behind.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_sweep_commands(terminal::Program& program, CLI::App& group);

}  // namespace zef::cli
