// What a validator costs and earns: zef costs, zef prices.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_costs_commands(terminal::Program& program);

}  // namespace zef::cli
