// `zef gateway`.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_gateway_command(terminal::Program& program);

}  // namespace zef::cli
