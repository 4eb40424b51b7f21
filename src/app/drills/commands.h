// Registration of the benchmarks and the drills.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

// Registers `zef drill` and `zef bench` (cli::AddDrills).
void add_drills(terminal::Program& program);

// `zef bench`: confirmed transfers per second through a whole network of its own, with clients that each sign alone.
void add_bench_command(terminal::Program& program);
// Its subcommands: the CPU cost of one transfer in one worker (core_cost.h); the object store requests per operation;
// a worker's memory and restart time as history grows; the cost of a transfer as workers and validators are added;
// the cost of cold accounts; payments of many wallets over HTTPS.
void add_bench_accounts_command(terminal::Program& program, CLI::App& bench);
void add_bench_core_command(terminal::Program& program, CLI::App& bench);
void add_bench_cost_command(terminal::Program& program, CLI::App& bench);
void add_bench_history_command(terminal::Program& program, CLI::App& bench);
void add_bench_scale_command(terminal::Program& program, CLI::App& bench);
void add_bench_wallets_command(terminal::Program& program, CLI::App& bench);

// `zef drill`: injects failures into a local network under steady load, and reports what the clients observed
// (docs/operate/drills.md).
void add_drill_commands(terminal::Program& program);
// A whole network under load gets new validators and new fees, and a forger tries to pay with the retired keys.
void add_epoch_drill(terminal::Program& program, CLI::App& group);
// `zef validator` runs on a local stand-in for a platform that scales it to zero.
void add_hosted_drill(terminal::Program& program, CLI::App& group);

}  // namespace zef::drills
