// What operators tell a running validator: zef workers, zef shards.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_operator_commands(terminal::Program& program);

}  // namespace zef::cli
