// `zef bench`: confirmed transfers per second through a whole network of its own, with clients that each sign alone.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

void add_bench_command(terminal::Program& program);

// Its subcommands: the CPU cost of one transfer in one worker (core_cost.h); the object store requests per operation;
// a worker's memory and restart time as history grows; the cost of a transfer as workers and validators are added;
// the cost of cold accounts.
void add_bench_accounts_command(terminal::Program& program, CLI::App& bench);
void add_bench_core_command(terminal::Program& program, CLI::App& bench);
void add_bench_cost_command(terminal::Program& program, CLI::App& bench);
void add_bench_history_command(terminal::Program& program, CLI::App& bench);
void add_bench_scale_command(terminal::Program& program, CLI::App& bench);

}  // namespace zef::drills
