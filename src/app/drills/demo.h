// `zef demo`: a network in a temporary directory, what it can do and what it withstands, told in plain words and checked.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_demo_command(terminal::Program& program);

}  // namespace zef::drills
