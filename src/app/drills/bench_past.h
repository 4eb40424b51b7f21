// `zef bench past`: what a worker keeps of the operations that it has executed, and how it starts afterwards.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_bench_past_command(terminal::Program& program, CLI::App& bench);

}  // namespace zef::drills
