// zef bench cost: what a validator asks of its object store for an operation, which is what the provider bills.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_bench_cost_command(terminal::Program& program, CLI::App& bench);

}  // namespace zef::drills
