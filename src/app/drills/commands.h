// Registration of the benchmarks and the drills.
#pragma once

#include "terminal/command.h"

namespace zef::drills {

// `zef bench`: confirmed transfers per second through a whole network of its own, with clients that each sign alone.
void add_bench_command(terminal::Program& program);
// `zef bench cost`: the object store requests per operation.
void add_bench_cost_command(terminal::Program& program, CLI::App& bench);

// `zef drill`: injects failures into a local network under steady load, and reports what the clients observed
// (docs/operate/monitoring.md#drills).
void add_drill_commands(terminal::Program& program);

}  // namespace zef::drills
