// `zef demo`: shows and checks the features and the fault tolerance of a temporary network.
#pragma once

#include "terminal/command.h"

namespace zef::demo {

void add_demo_command(terminal::Program& program);

}  // namespace zef::demo
