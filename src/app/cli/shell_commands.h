// `zef completion` and `zef manual`: the commands and flags of the program, for shells and for man(1), both read from
// what the commands themselves declare.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_shell_commands(terminal::Program& program);

}  // namespace zef::cli
