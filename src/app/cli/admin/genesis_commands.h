// `zef genesis create|check`.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_genesis_commands(terminal::Program& program);

}  // namespace zef::cli
