// The benchmarks and drills that measure the code rather than a deployment (docs/reference/benchmarks.md).
#pragma once

#include "terminal/command.h"

namespace zef::measurements {

// Subcommands of `bench`: the cost of cold accounts; the CPU cost of one transfer in one worker (core_cost.h); a
// worker's memory and restart time as history grows; the cost of a transfer as workers and validators are added;
// payments of many wallets over HTTPS.
void add_bench_accounts_command(terminal::Program& program, CLI::App& bench);
void add_bench_core_command(terminal::Program& program, CLI::App& bench);
void add_bench_history_command(terminal::Program& program, CLI::App& bench);
void add_bench_scale_command(terminal::Program& program, CLI::App& bench);
void add_bench_wallets_command(terminal::Program& program, CLI::App& bench);

// A whole network under load gets new validators and new fees, and a forger tries to pay with the retired keys.
void add_epoch_drill(terminal::Program& program, CLI::App& group);
// Untrusted clients attack the validator's ports in turn, while ordinary clients measure their latency.
void add_flood_drill(terminal::Program& program, CLI::App& group);
// `zef validator` runs on a local stand-in for a platform that scales it to zero.
void add_hosted_drill(terminal::Program& program, CLI::App& group);

}  // namespace zef::measurements
