// The command group `zef books`: what the books of others are good for.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_books_commands(terminal::Program& program);

}  // namespace zef::cli
