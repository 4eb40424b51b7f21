// `zef bench core`: what one transfer costs one worker (cli/core_cost.h), as a table or JSON.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_bench_core_command(terminal::Program& program, CLI::App& bench);

}  // namespace zef::drills
